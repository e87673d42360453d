"""Reports: renders verdicts for the terminal, web pages, figures and CI tools."""
