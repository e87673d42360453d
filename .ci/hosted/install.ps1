# Installs failsim from the checkout. -TestTools adds the packages with which .ci/windows runs the tests under Wine.
param([switch]$TestTools)
. "$PSScriptRoot/common.ps1"

$packages = @($repository)
if ($TestTools) { $packages += '--requirement', (Join-Path $repository 'tests/windows_build/requirements.txt') }
python -m pip install --disable-pip-version-check @packages
Assert-Success 'pip'
