"""Runs a service: `SvcRun` in a thread of its own, and controls in another, until it reports that it has stopped.

Assumed:  the cluster stops its services before their node shuts down, so they get `SvcStop` and not `SvcShutdown`.
Limits:   the resource comes online after its usual time, whatever status the service reports. A start that is still
          pending therefore prevents a pass, and a stop waits for it.
"""

from typing import Any

from failsim.harness.pywin32.modules import get_process
from failsim.history.notes import ABNORMAL_EXIT

STOPPED = 1
START_PENDING = 2
STOP_PENDING = 3
RUNNING = 4
CONTROL_STOP = ACCEPT_STOP = 1


class Host:
    """The service of a process. `prepared`: the class for `StartServiceCtrlDispatcher`."""

    prepared: Any = None
    state = 0  # as last reported, or 0 before the start
    _is_handling = _is_stopping = False
    _service: Any = None

    def report_exit(self, code: object) -> None:
        """Report a failed stop, because the service's exit code is not that of its process."""
        if code and self._is_stopping:
            process = get_process()
            message = f"{process.name} stopped on {process.node} with the error {code!r}"
            process.findings.add(ABNORMAL_EXIT, process.name, message)

    def run(self, service_class: Any, *arguments: str) -> None:
        process = get_process()

        def serve() -> None:
            try:
                self._service = service_class((getattr(service_class, "_svc_name_", process.resource), *arguments))
                self._service.SvcRun()
            except SystemExit as ending:
                self.report_exit(ending.code)
            except BaseException as failure:
                process.check_alive()
                process.exit(failure)  # the program's start-up code cannot catch it
            self.state = STOPPED

        def stop() -> None:
            self._is_handling = self._is_stopping = True
            process.wait(lambda: self._service and self.state != START_PENDING, None)
            if not self._service.GetAcceptedControls() & ACCEPT_STOP:
                process.session.prevent_pass(f"{process.name} does not accept a stop; give its class a SvcStop method")
                return
            try:
                self._service.ServiceCtrlHandlerEx(CONTROL_STOP, 0, None)
            finally:
                self._is_handling = False

        def end() -> None:
            self._service = self.prepared = None
            if not (self._is_handling or process.session.is_closed):  # a crash may interrupt a start
                self.state = STOPPED

        self.state = START_PENDING
        process.on_stop = stop
        process.at_exit(end)
        process.session.prevent_pass(
            f"{process.name} has not reported SERVICE_RUNNING on {process.node}; if it starts slowly, advance the time",
            unless=lambda: self.state != START_PENDING,
        )
        process.spawn(serve)
        process.wait(lambda: self.state == STOPPED and not self._is_handling, None)
