// Package chromium runs pages in a headless browser, for tests.
package chromium

import (
	"bytes"
	"fmt"
	"html"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Run opens a page that drives the page under test, and returns the text of its pre element. It fails the test if
// anything is written to the console, and skips it if there is no browser that this user can start.
func Run(t *testing.T, url string) string {
	var browser string
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			browser = path
		}
	}
	if browser == "" {
		t.Skip("Chromium is not installed")
	}
	args := []string{
		"--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
		"--disable-sync", "--enable-logging=stderr", "--user-data-dir=" + t.TempDir(), "--virtual-time-budget=5000", "--dump-dom",
	}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox") // Chromium needs this flag to run as root
	}
	var console bytes.Buffer
	cmd := exec.CommandContext(t.Context(), browser, append(args, url)...)
	cmd.Stderr = &console
	dom, err := cmd.Output()
	if err != nil && strings.Contains(console.String(), "No usable sandbox") {
		fmt.Printf("browser: SKIPPED: %s: Chromium's sandbox needs user namespaces or the package chromium-sandbox\n", t.Name())
		t.SkipNow()
	}
	require.NoError(t, err, console.String())
	require.Empty(t, regexp.MustCompile(`CONSOLE.*`).FindAllString(console.String(), -1), url)
	text := regexp.MustCompile(`(?s)<pre>(.*)</pre>`).FindSubmatch(dom)
	require.NotNil(t, text, "%s", dom)
	return html.UnescapeString(string(text[1]))
}
