"""The parts of scripts/mariadb-suites."""
