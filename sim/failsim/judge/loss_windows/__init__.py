"""Losses that depend on timing, as the result of many runs.

A loss window is the span of times at which a disturbance, such as a crash, loses a write. `losses` collects the
windows, `loss_picture` has the data for their picture, and `range_wording` words their times.
"""
