package command

// This file serves the pages of the command explore.

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/report"
)

func (p *Program) explore() *cobra.Command {
	f, models := p.flags()
	var port uint16
	var hide hiding
	cmd := &cobra.Command{
		Use:   "explore -model NAME",
		Short: "Step through a model in a browser",
		Long: `Serve a page on which you choose each step of a model, see why other actions are
disabled, and go back. The address of a page identifies its path, so anyone who runs the
same command can open it, also after an edit that keeps those steps enabled.
The address /violation searches for a shortest counterexample to a safety property, and
opens at its last step. The server listens on 127.0.0.1 until it is interrupted.`,
		Example: p.example("explore", "-model MODEL"),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, model, err := f.one(models)
			if err != nil {
				return err
			}
			listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
			if err != nil {
				return fmt.Errorf("%w: choose another -port", err)
			}
			server := &http.Server{Handler: &explorer{model: model, hide: hide.names}, ReadHeaderTimeout: time.Minute}
			defer context.AfterFunc(Context(cmd), func() { server.Close() })()
			fmt.Fprintf(cmd.OutOrStdout(), "http://%s/\n", listener.Addr())
			fmt.Fprintf(cmd.ErrOrStderr(), "http://%s/violation opens at the first violation\n", listener.Addr())
			if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				return err
			}
			return nil
		},
	}
	f.registerVariant(cmd)
	models.register(cmd, "the model")
	hide.register(cmd)
	cmd.Flags().Uint16Var(&port, "port", 7595, "the port to listen on; 0 picks a free one")
	return cmd
}

// maxPath limits the length of a path, since every request replays the whole path.
const maxPath = 1000

// maxSearched limits the states of the search for a violation, during which the server answers no other request.
const maxSearched = 2_000_000

//go:embed explore.html.tmpl
var explorerText string

var explorerPage = sync.OnceValue(func() *template.Template { return template.Must(template.New("").Parse(explorerText)) })

// explorer serves the page of a path, such as /?step=start&step=Open, and its diagram. It keeps no state.
type explorer struct {
	mu    sync.Mutex // mu guards the model, whose scratch memory is not safe for concurrent use.
	model checker.Runnable
	hide  []string
}

func (e *explorer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if host, _, _ := net.SplitHostPort(r.Host); host != "127.0.0.1" && host != "localhost" {
		http.Error(w, "open this page at 127.0.0.1 or localhost", http.StatusForbidden)
		return
	}
	if r.URL.Path == "/violation" {
		e.redirectToViolation(w, r)
		return
	}
	if r.URL.Path != "/" && r.URL.Path != "/diagram" {
		http.NotFound(w, r)
		return
	}
	var page bytes.Buffer
	if err := e.render(&page, r.URL.Query(), r.URL.Path == "/diagram"); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	page.WriteTo(w)
}

// redirectToViolation answers with the address of a shortest counterexample, or says why there is none.
func (e *explorer) redirectToViolation(w http.ResponseWriter, r *http.Request) {
	e.mu.Lock()
	defer e.mu.Unlock()
	// One worker finds the same counterexample every time.
	result, err := e.model.Run(checker.Options{Context: r.Context(), Workers: 1, MaxDistinct: maxSearched})
	var at *ask.Position
	if err == nil && len(result.Violations) > 0 {
		at, err = ask.VisitTrace(e.model, result.Violations[0].Trace)
	}
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case at != nil:
		http.Redirect(w, r, "/?"+url.Values{"step": at.Path}.Encode(), http.StatusSeeOther)
	case result.Status == checker.Limit:
		text := "no verdict: the first %s states violate no safety property. The command check searches further"
		http.Error(w, fmt.Sprintf(text, report.Thousands(result.Distinct)), http.StatusNotFound)
	default:
		text := "none of the %s states violates a safety property. The command live checks liveness"
		http.Error(w, fmt.Sprintf(text, report.Thousands(result.Distinct)), http.StatusNotFound)
	}
}

// visit follows the steps that a query names, or those that it numbers as in path=0.3.1.
func (e *explorer) visit(query url.Values) (*ask.Position, error) {
	if names := query["step"]; len(names) > maxPath+1 {
		return nil, fmt.Errorf("a path has at most %d steps", maxPath)
	} else if len(names) > 0 {
		return ask.VisitNamed(e.model, names)
	}
	var path []uint32
	for part := range strings.FieldsFuncSeq(query.Get("path"), func(r rune) bool { return r == '.' }) {
		n, err := strconv.ParseUint(part, 10, 31)
		if err != nil || len(path) > maxPath {
			return nil, fmt.Errorf("a path is at most %d numbers, separated by dots", maxPath+1)
		}
		path = append(path, uint32(n))
	}
	return ask.Visit(e.model, path)
}

func (e *explorer) render(page *bytes.Buffer, query url.Values, diagram bool) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	at, err := e.visit(query)
	if err == nil && len(at.Path) == 0 && (len(at.Steps) == 1 || diagram) {
		at, err = ask.Visit(e.model, []uint32{0})
	}
	if err != nil {
		return err
	}
	info := e.model.Info()
	if diagram {
		report.Hide(at.Trace, e.hide)
		b := report.Behaviour{Title: info.Name, Legend: info.Legend, Processes: info.Processes, Trace: at.Trace, Bad: at.Violated != nil}
		for _, property := range at.Violated {
			b.Verdict = append(b.Verdict, "violates "+property)
		}
		return report.WritePage(page, info.Name, []report.Behaviour{b})
	}
	return explorerPage().Execute(page, struct {
		*ask.Position
		Name  string
		Back  []string
		Short func(string) string
	}{at, info.Name, at.Path[:max(0, len(at.Path)-1)], report.Shortener(at.Trace)})
}
