//go:build !unix

package cli

// hideNewFiles does nothing: new files inherit the access rules of their directory.
func hideNewFiles() {}
