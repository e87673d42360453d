"""Runs a service: `SvcRun` in a thread of its own, and controls in another, until it reports that it has stopped.

Assumed:  the cluster stops its services before their node shuts down, so they get `SvcStop` and not `SvcShutdown`.
Limits:   the resource comes online after its usual time, whatever status the service reports.
"""

from typing import Any

from failsim.harness.pywin32.modules import get_process

STOPPED, STOP_PENDING, RUNNING = 1, 3, 4
CONTROL_STOP = ACCEPT_STOP = 1


class Host:
    """The service of a process. `prepared`: the class for `StartServiceCtrlDispatcher`."""

    prepared: Any = None
    is_started = is_stopped = _is_handling = False
    _service: Any = None

    def run(self, service_class: Any, *arguments: str) -> None:
        process = get_process()

        def serve() -> None:
            try:
                self._service = service_class((getattr(service_class, "_svc_name_", process.resource), *arguments))
                self._service.SvcRun()
            except SystemExit:
                pass
            except BaseException as failure:
                process.check_alive()
                process.exit(failure)  # the program's start-up code cannot catch it
            self.is_stopped = True

        def stop() -> None:
            process.wait(lambda: self._service, None)
            if not self._service.GetAcceptedControls() & ACCEPT_STOP:
                process.session.prevent_pass(f"{process.name} does not accept a stop; give its class a SvcStop method")
                return
            self._is_handling = True
            try:
                self._service.ServiceCtrlHandlerEx(CONTROL_STOP, 0, None)
            finally:
                self._is_handling = False

        self.is_started, process.on_stop = True, stop
        process.spawn(serve)
        process.wait(lambda: self.is_stopped and not self._is_handling, None)
