package host

import "lockstep/node"

// noteRecyclable remembers a body that the machine has given up. An observer may keep any frame.
func (s *session) noteRecyclable(to *node.Send) {
	if to.Recycle && s.n.o.OnSend == nil {
		s.recyclable = append(s.recyclable, to.Frame.Body)
	}
}

// recycle gives those bodies back to the store if the batch's frames have been encoded. Frames
// that are left for the stream's writer keep theirs.
func (s *session) recycle() {
	if len(s.pending) == 0 {
		for _, body := range s.recyclable {
			s.n.recycle(body)
		}
	}
	clear(s.recyclable)
	s.recyclable = s.recyclable[:0]
}
