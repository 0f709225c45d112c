"""How does the unmodified Go lab of MIT's 6.5840 become a program that a lab can run?

``docs/go-lab.md`` is the manual. The result is an ordinary level 3 program, so nothing outside this
package knows about Go.

==================  ==========================================================================
``sources``         reads a Go package as declarations, whatever its files are called
``skeleton``        finds the course's packages around the student's folder
``tester``          leaves the course's tester out of a build
``overlay``         the files that one build replaces, in Go's library and in the skeleton
``build``           runs ``go build`` and the study, and caches both
``findings``        what the study found: timeouts, finished parts, and where the log is
``time_fake.go``    the clock and the random numbers, inside Go's runtime
``labrpc_hook.go``  what must happen before the student's package is initialized
``harness/``        the main package: the protocol, RPCs, a key-value service, and the study
==================  ==========================================================================

The harness speaks the JSON protocol, so its findings reach the lab as any program's do: as
``violation``, ``advice`` and ``warning`` messages, or as an exit status with a reason.
"""
