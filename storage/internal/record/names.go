package record

// SafeTopic reports whether a topic can be a directory name on any supported file
// system without leaving its parent: RocketMQ's characters and limits (wire
// contract 4.8), wherever the name came from.
func SafeTopic(topic string) bool {
	if topic == "" || len(topic) > MaxTopic {
		return false
	}
	for i := range len(topic) {
		c := topic[i]
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9':
		case c == '%', c == '|', c == '_', c == '-':
		default:
			return false
		}
	}
	return true
}
