"""What a ticket, a wiki page or an article has somebody do: the commands in English prose."""
