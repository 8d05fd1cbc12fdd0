"""The tables and the peers of the suite `tall`."""
