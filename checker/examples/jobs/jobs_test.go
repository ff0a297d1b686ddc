package jobs

import (
	"bytes"
	"io"
	"log/slog"
	"testing"

	"github.com/quorate/quorate/checker/model/modeltest"
)

// service is the implementation under test.
type service struct {
	log     *slog.Logger
	waiting []Job
}

func (s *service) Put(j Job) {
	s.waiting = append(s.waiting, j)
	s.log.Info("Put", "job", j, "size", len(s.waiting))
}

func (s *service) Take() {
	s.waiting = s.waiting[1:]
	s.log.Info("Take", "size", len(s.waiting))
}

func TestModel(t *testing.T) {
	modeltest.Check(t, Model())
}

func TestService(t *testing.T) {
	modeltest.Drive(t, Model(), func(r *modeltest.Run[State]) {
		s := &service{log: slog.New(slog.DiscardHandler)}
		r.On("Put", s.Put)
		r.On("Take", s.Take)
		modeltest.Compare(r, "queue", func(s *State) []Job { return s.Queue }, func() []Job { return s.waiting })
	})
}

func TestLog(t *testing.T) {
	var log bytes.Buffer
	s := &service{log: slog.New(slog.NewJSONHandler(&log, nil))}
	s.Put("b")
	s.Put("a")
	s.Take()
	modeltest.Conform(t, Model(), modeltest.Logs{Readers: []io.Reader{&log}})
}
