"""The CI configuration files on the how-to pages are valid against each service's schema.

`tests/pytest_plugin/test_foreign.py` and `tests/gate/test_repository.py` run their commands in an external project.
"""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from tests.snapshots.ci_files import SCENARIO_JOB, SCRIPT_SERVICES, Service

pytestmark = pytest.mark.slow  # needs another program, or a package outside the extra `quick`


SERVICES = [SCENARIO_JOB, *SCRIPT_SERVICES]
ids = [each.file for each in SERVICES]


def judged(service: Service, text: str, folder: Path) -> Result:
    """The result of validating a file with the service's schema from check-jsonschema."""
    import check_jsonschema

    (folder / "file.yml").write_text(text, encoding="utf-8")
    arguments = ["--builtin-schema", *service.schema, str(folder / "file.yml")]
    return CliRunner().invoke(check_jsonschema.main, arguments, catch_exceptions=False)


@pytest.mark.parametrize("service", SERVICES, ids=ids)
def test_ci_file_is_valid_against_the_service_schema(service: Service, tmp_path: Path) -> None:
    done = judged(service, service.text, tmp_path)
    assert done.exit_code == 0, done.output


@pytest.mark.parametrize("service", SCRIPT_SERVICES, ids=ids[1:])
def test_schema_detects_a_planted_error(service: Service, tmp_path: Path) -> None:
    wrong = service.text.replace("steps:", "stepps:").replace("script:", "scripts:")
    assert judged(service, wrong, tmp_path).exit_code == 1
