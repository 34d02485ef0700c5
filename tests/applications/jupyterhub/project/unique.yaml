# The team's own migration, which ships with version 5.
services:
  migrate:
    image: postgres:1
    command: psql postgres://hub:secret@db -c 'CREATE UNIQUE INDEX IF NOT EXISTS one_spelling ON groups (lower(name))'
    depends_on: [db]
  hub:
    depends_on: {migrate: {condition: service_completed_successfully}}
