//go:build !unix

package main

// settle does nothing on systems without sync.
func settle() {}
