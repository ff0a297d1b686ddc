# The image contains only kraftd. GoReleaser supplies the binary.
FROM scratch
COPY kraftd /kraftd
ENTRYPOINT ["/kraftd"]
# Used if KAFKA_LOG_DIRS is not set. Mount a volume here.
ENV KAFKA_LOG_DIR=/var/lib/kafka/data
CMD ["start"]
