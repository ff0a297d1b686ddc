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

// superseded is a model as an earlier release defined it, under the same name but with other constants.
type superseded struct {
	build      func() (Runnable, error)
	correction string
}

// WithSuperseded lets Run resume a checkpoint of the model that build returns. correction describes what has changed since.
func (e erased) WithSuperseded(build func() (Runnable, error), correction string) Runnable {
	e.superseded = &superseded{build, correction}
	return e
}

// resumedBy returns the earlier model if a run resumes one of its checkpoints, and otherwise nil. s may be nil.
func (s *superseded) resumedBy(opt *explore.Options) (Runnable, error) {
	if s == nil || opt.Resume == "" && opt.Cluster == nil {
		return nil, nil
	}
	former, err := s.build()
	if err != nil || !explore.ResumesConstants(opt, former.Info().Constants) {
		return nil, err
	}
	return former, nil
}

// run continues a search of the earlier model, whose rules may have been corrected too.
func (s *superseded) run(former Runnable, opt explore.Options) (*report.Result, error) {
	r, err := former.Run(opt)
	if r != nil {
		r.Correction = s.correction + report.Prefixed("; ", r.Correction)
	}
	return r, err
}
