package ask

import (
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/report"
)

// WithUncorrected lets Run resume a checkpoint that precedes the correction of the specification's rules. build returns
// the specification as it was.
func (e erased) WithUncorrected(build func() (Runnable, error)) Runnable {
	e.uncorrected = &build
	return e
}

// runUncorrected continues a search under its former rules. A mixture of both would check neither.
func (e erased) runUncorrected(opt explore.Options) (*report.Result, error) {
	former, err := (*e.uncorrected)()
	if err != nil {
		return nil, err
	}
	r, err := former.Run(opt)
	if r != nil {
		r.Correction = e.Info().Correction
	}
	return r, err
}
