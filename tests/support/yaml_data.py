"""YAML as failsim reads it, as plain data."""

from failsim.syntax.yaml_document import compose


def parse_to_data(text, file):
    return compose(text.encode("utf-8", "surrogatepass"), file).data()
