package version

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/assert"
)

// dpkg, rpm and Helm all order such numbers alike.
func TestNumberHasThreeParts(t *testing.T) {
	assert.Regexp(t, `^\d+\.\d+\.\d+$`, Number())
}

func TestOfBuild(t *testing.T) {
	edited := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.modified", Value: "true"}}
	for want, info := range map[string]debug.BuildInfo{
		Number() + ", go1": {Main: debug.Module{Path: module, Version: "(devel)"}},
		Number() + " commit 0123456789ab with changes, go1": {Main: debug.Module{Path: module}, Settings: edited},
		"v2.1.0, go1": {Main: debug.Module{Path: "example.com/leases", Version: "v2.1.0"}},
	} {
		info.GoVersion = "go1"
		assert.Equal(t, want, ofBuild(&info))
	}
}
