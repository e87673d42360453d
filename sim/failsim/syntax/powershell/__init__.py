"""The PowerShell lexer, parser and syntax tree."""
