// Package repository has no code. Its tests check the repository as a whole: the import rules of CONTRIBUTING.md,
// the manual's links and commands, the packaging, and programs that were written for earlier releases.
package repository

// root is the top of the repository. Each test changes to it, because go test's cache would not notice a change of the
// directory in TestMain, and so would watch the wrong files.
const root = "../.."
