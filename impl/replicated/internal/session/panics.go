package session

import "fmt"

// Recovering converts a panic of the wrapped machine to an error. It is for calls on goroutines that nothing else protects.
func Recovering(call func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return call()
}
