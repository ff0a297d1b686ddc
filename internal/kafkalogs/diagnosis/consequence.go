package diagnosis

// This file recognizes the errors that state no cause of their own.

import "regexp"

// consequence matches errors that only report that something else went wrong: a wait that failed, a lost connection,
// a shutdown, or an exit without its reason.
var consequence = regexp.MustCompile(`(?i)time(d | )?out|Cancel|Interrupted|Disconnect|Connection (reset|refused|to .* (failed|was disconnected|could not))|Broken pipe|ClosedChannel|EOFException$|` +
	`Received a fatal|fatal error while waiting|unable to register with the controller|Not ?Controller|NOT_CONTROLLER|Not_?Leader|Not_?Available|UNKNOWN_SERVER_ERROR( in |$)|RejectedExecution|shutting down|still starting up|` +
	`^(Exiting Kafka|Fatal error during [\w ]+\. Prepare to shutdown$|Encountered fatal fault: (caught exception$|Unexpected |Unhandled |Unable to apply |Error \w+ing |exception while )|Got exception while starting SharedServer$|` +
	`Shutdown broker because|Error due to$)|Encountered I/O error in metadata log directory|Could not create the Java Virtual|A fatal exception has occurred|during initialization of VM$`)

// opaque matches the exceptions by which Java reports an operation that failed, but not the input that made it fail.
var opaque = regexp.MustCompile(`(?:^|[ .])(?:NullPointer|NumberFormat|\w*IndexOutOfBounds|NoSuchElement|ClassCast|ConcurrentModification|Buffer(?:Under|Over)flow|Arithmetic)Exception\b`)

// IsOpaque reports whether an exception is one that Java throws without naming the input at fault.
func IsOpaque(exception string) bool { return opaque.MatchString(exception) }

// IsConsequence reports whether an error message states no cause of its own.
func IsConsequence(message string) bool {
	return message == "" || IsOpaque(message) && !nullSetting.MatchString(message) || consequence.MatchString(message) && !settingName.MatchString(message)
}

var (
	// reason matches the wording of a message that names a requirement, a limit, a conflict, or something that is absent
	// or malformed.
	reason = regexp.MustCompile(`(?i)\b(?:must|(?:is|are) required|requires|should (?:only|be|not)|(?:can|may) only|only \d+ |please (?:set|specify|provide|use|check|build)|` +
		`(?:can ?not|can't|may not) (?:be|use|have|contain|set|specify)|(?:not|not been|haven't been|hasn't been) (?:set|configured|supported|allowed|permitted|writable|defined|provided|specified)|` +
		`unsupported|(?:un|not )recognized|incompatible|(?:no longer|is only) supported|unknown (?:configuration|option|feature|version|release|metadata\.version)|more recent version|` +
		`too (?:many|small|large|long|old)|insufficient|not enough|(?:larger|greater|less) than|exceeds|could not reserve|` +
		`(?:does ?n[o']t|do not|did not) (?:match|meet|support|exist|contain|specify)|is not (?:in|an?|valid)\b|is different from|duplicate|mismatch|is already|` +
		`missing|not found|(?:can ?not|could not|couldn't|unable to) (?:find|be found|locate|parse)|no (?:\S+ ){1,5}(?:matching|defined|configured|found|specified)|failed to (?:bind|parse|decode)|use --\w|` +
		`invalid |malformed|(?:is|was) (?:incorrect|invalid)|has expired|(?:writable|exists|ensure \w+)\] FAILED|Config\.\w+\(\)" is null)`)
	ofSystem = regexp.MustCompile(`(?i:no such file|command not found|(?:is|not) a directory|resource busy|input/output error|exec format error|stale file handle|cannot allocate memory|operation not permitted|` +
		`too many open files|unbound variable|bad substitution|syntax error|cannot access the file)|\bSIG(?:SEGV|ILL|BUS) \(|` +
		`\b(?:(?:ClassNotFound|FileNotFound|NoSuchFile|Bind|SSLHandshake|FileSystem|FileAlreadyExists|InvalidPath|NoSuchAlgorithm|UnrecoverableKey|KeyStore|Login|Krb|Cert\w+|Validator|InvalidKey\w*)Exception|` +
		`(?:NoClassDefFound|NoSuchMethod|NoSuchField|AbstractMethod|UnsatisfiedLink|UnsupportedClassVersion)Error): \S`)
	// ofRequest matches the errors for one request or connection. Their cause is in the peer or in an earlier event, which
	// the message does not show.
	ofRequest = regexp.MustCompile(`(?:Invalid(?:Request|Receive|Producer\w+|Txn\w+)|Unknown(?:Topic|Member|Leader|Producer)\w+|Fenced\w+|Stale\w+|TopicExists|\w*OutOf(?:Range|Order\w+))Exception|` +
		`RequestHeader\(|Response(?:Data)?\(|Could not initialize class`)
)

// NamesFault reports whether a message is an error by which the operating system, a shell, the JVM or a Java library
// names what is at fault.
func NamesFault(message string) bool { return ofSystem.MatchString(message) }

// StatesCause reports whether the message of an error that did not end its process states why something failed. Most
// such messages only state what failed.
func StatesCause(message string) bool {
	return !ofRequest.MatchString(message) && (ofSystem.MatchString(message) || !IsConsequence(message) && reason.MatchString(message))
}

var (
	// failedAction matches a message that only says what failed, and failedFile one that says to which file.
	failedAction = regexp.MustCompile(`(?i)^(?:\w+: )?(?:failed to|unable to|could not|(?:an? |unexpected |fatal )?(?:error|exception) (?:while|when|during|in|occurred|\w+ing))\b[^:]*$`)
	failedFile   = regexp.MustCompile(`(?i)\b(?:error(?: while)?|failed to|could not|cannot|unable to) (?:writ|creat|open|access)\w* (?:\S+ ){0,4}['"‘]?(?:/|[a-z]:\\)\w`)
	// ambiguous matches errors that look specific, but that any mismatch of a connection's ends or any absent replica causes.
	ambiguous = regexp.MustCompile(`NotEnoughReplicas|SSL handshake failed\W*$|terminated the handshake|handshake_failure|terminated during authentication|due to authentication error|authentication (?:error|exception)\W*$|Failed authentication with(?: \S*)?(?: \((?:chan|SSL hand)[^)]*)?$`)
	setting   = regexp.MustCompile(`\b[a-z]{2,}(?:\.[a-z]{2,})+\b|[Ll]istener|[Cc]onfig|\bKAFKA_\w`)
	// nullSetting matches the exception for a setting without a value.
	nullSetting = regexp.MustCompile(`Config\.\w+\(\)" is null`)
	otherInput  = regexp.MustCompile(`(?i)\bclass \w+\.|too ?(?:many|large)|(?:larger than|exceeds) .*(?:max|limit|available)|only \d+ |certificat|SSL message|password|credentials|mechanism|regist(?:er|ration)`)
)

// IsWrapper reports whether a message says only which action failed. The reason is in the exception that it wraps.
func IsWrapper(message string) bool { return failedAction.MatchString(message) }

// IsAmbiguous reports whether a message says that a handshake failed or that replicas are missing, but not why.
func IsAmbiguous(message string) bool { return ambiguous.MatchString(message) }

// NamesFile reports whether a message names a file that could not be opened or written.
func NamesFile(message string) bool { return failedFile.MatchString(message) }

// NamesInput reports whether a message names something that an operator controls: a setting, a class, a limit, a
// credential, or a fault of the machine.
func NamesInput(message string) bool {
	return setting.MatchString(message) || otherInput.MatchString(message) || NamesFault(message)
}

// settingName matches the name of a timeout setting, which an error about that setting contains.
var settingName = regexp.MustCompile(`\w\.timeout\.ms\b`)
