package audit

import "flag"

// update makes each selected test rewrite its pins, models or page, instead of comparing them.
var update = flag.Bool("update", false, "rewrite the pins, models or page of the tests that -run selects")

// Update is the same flag, for the tests in package audit_test.
var Update = update
