# The container image for the `meridian` command. `npm run image` builds it as meridian:VERSION.

FROM node:26-trixie-slim AS build
WORKDIR /source
COPY . .
RUN npm ci --ignore-scripts --no-audit --no-fund
# The image contains the package that users install, which is bundled and needs only Node.
RUN npm pack --pack-destination /tmp \
  && mkdir /opt/meridian \
  && tar --extract --file /tmp/meridian-*.tgz --directory /opt/meridian \
    --strip-components 1 --no-same-owner
# Node needs this library, which Debian's slim image lacks.
RUN cp --dereference /usr/lib/*/libatomic.so.1 /opt

# Use the build stage's base, so that Node finds its libraries, but without npm and the headers.
FROM debian:trixie-slim
# A new named volume inherits the owner of the directory that it is mounted on.
RUN groupadd --gid 10001 meridian \
  && useradd --uid 10001 --gid 10001 --create-home --shell /usr/sbin/nologin meridian \
  && install --directory --owner 10001 --group 10001 /var/lib/meridian
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /opt/libatomic.so.1 /usr/lib/libatomic.so.1
COPY --from=build /opt/meridian /opt/meridian
COPY deploy/entry-point.sh /usr/local/bin/meridian
# The IDs are numeric, because Kubernetes cannot check `runAsNonRoot` against a name.
USER 10001:10001
WORKDIR /var/lib/meridian
EXPOSE 7400
ENTRYPOINT ["meridian"]
CMD ["--help"]
