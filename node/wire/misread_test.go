package wire

import "testing"

func TestWouldMisread(t *testing.T) {
	java4 := Head{Code: ReqQueryConsumerOffset, Language: LanguageJava, Version: 409}
	golang := Head{Code: ReqGetConsumerList, Language: LanguageGo, Version: VersionGoClient}
	for _, c := range []struct {
		request Head
		answer  int32
		want    bool
	}{
		{java4, CodeSuccess, false},
		{java4, CodeQueryNotFound, false},
		{java4, CodeSystemError, true},
		{java4, CodeNoPermission, true},
		{golang, CodeSystemError, false},
		{golang, CodeServiceNotAvailable, true},
		{Head{Code: ReqQueryConsumerOffset, Language: LanguageJava, Version: 413}, CodeSystemError, false},
		{Head{Code: ReqQueryConsumerOffset, Language: LanguageGo, Version: VersionGoClient}, CodeSystemError, false},
		{Head{Code: ReqGetConsumerList, Language: LanguageGo, Version: Version}, CodeServiceNotAvailable, false},
		{Head{Code: ReqGetMaxOffset, Language: LanguageJava, Version: 409}, CodeSystemError, false},
	} {
		if got := WouldMisread(&c.request, c.answer); got != c.want {
			t.Errorf("%+v with answer %d: %t", c.request, c.answer, got)
		}
	}
}
