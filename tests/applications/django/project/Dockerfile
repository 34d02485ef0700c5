FROM django:1 AS build
RUN sed -i 's/"Notes"/"Built notes"/' urls.py && python3 -m compileall -q .

FROM django:1
COPY --from=build /app /app
