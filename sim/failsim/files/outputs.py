"""The kinds of output, and how `writer.py` recognizes an earlier file of each.

The name of a `Sealed` kind is stored in its files. A pattern must keep matching the files that users already have.
"""

from failsim.files.writer import Kind, Report, Sealed

NEW = Kind()
"""A file that belongs to the user as soon as it exists, such as a generated test or a copy of an example."""

COLLECTOR = Sealed("collector script")
LAB_SCRIPT = Sealed("lab script")
CORRECTED_SCRIPT = Sealed("corrected script")
DEMO_SCENARIO = Sealed("demo scenario")
SCRIPT_SCENARIO = Sealed("scenario of a script")
SHRUNK_SCENARIO = Sealed("shrunk scenario")
FAILURE_SCENARIO = Sealed("scenario of a failure")
IMPORTED_CLUSTER = Sealed("imported cluster")
IMPORTED_REGISTRY = Sealed("imported registry", ";")
CONVERTED_HIVE = Sealed("converted hive", ";")

PAGE = Report("a web page", rb"<!DOCTYPE html>\n(?:<.*>\n)*?<title>[^<]* - failsim</title>")
PAGE_SCRIPT = Report("a page's script", rb'\(\(\) => \{\n"use strict";\n// Elements, times and numbers\.')
PAGE_STYLE = Report("a page's style sheet", rb"/\* The colors, base controls and symbols that the report pages")
MARKDOWN = Report("a report", rb"# .*\n\n\*\*[A-Z].*:\*\* (?s:.*?)\n(?:`.*`: )?\d+ nodes?, (?:release|profile) \w")
MARKDOWN_INDEX = Report("an index", rb"<!-- failsim -->")
JUNIT = Report("a JUnit report", rb'<\?xml .*\n<testsuites name="failsim"')
TRACE = Report("a trace", rb'\{"displayTimeUnit":"ms","otherData":\{"scenario":')
HISTORY = Report("a history", rb'\{"id":1,"at":[\d.]+,"kind":"begin"')
GOLDEN_VERDICT = Report("a golden verdict", rb"(?s:.*?)\nprofile \S+, policy \w")

COMPARISON_TABLE = Report("a comparison table", rb"run,role,downtime_seconds,outages,")
SWEEP_TABLE = Report("a sweep table", rb"subject,measure,detail,value,unit,")
SURVIVAL_TABLE = Report("a review table", rb"design,failure,order,role,survives,")

# The header of `registry.hive_write`. Windows gives a hive a time and a file name, and counts its changes.
HIVE = Report("a hive", rb"(?s)regf(?:\x01\0\0\0){2}\0{8}.{28}\0{460}", is_text=False)

# What `report.figures` saves. By default, matplotlib would add its name to a PNG, and its name and a date to an SVG.
_PNG = rb"\x89PNG.{8}IHDR.{8}\x08\x06.{11}pHYs(?:\0\0\x17\x12|\0\0\x1e\xc2){2}\x01.{8}IDAT"  # 150 or 200 dpi
_SVG = (
    rb"<\?xml [^>]*>\s*<!DOCTYPE svg [^>]*>\s*<svg [^>]*>\s*<metadata>\s*<rdf:RDF [^>]*>\s*<cc:Work>"
    rb"\s*<dc:type [^>]*>\s*<dc:format>[^<]*</dc:format>\s*</cc:Work>"
)
_GIF = rb"GIF89a.{0,1024}!\xfe\x07failsim\0"  # a comment after the palette
FIGURE = Report("a figure", rb"(?s)" + b"|".join((_PNG, _SVG, _GIF)), is_text=False)
