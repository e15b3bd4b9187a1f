package setup

import "strconv"

// writeBackOption marks a plan whose throttled disks charge the sync, as Linux does. Up to 0.9.0 they charged
// the write. Those plans lack the option, and replay as they ran. Reports leave it out.
const writeBackOption = "diskWriteBack"

func (s *Setup) writeBackField() field {
	get := func() string { return strconv.FormatBool(!s.NoWriteBack) }
	set := func(value string) error {
		var on bool
		err := boolField(writeBackOption, &on).set(value)
		s.NoWriteBack = !on
		return err
	}
	return field{writeBackOption, get, set}
}
