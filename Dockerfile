FROM node:26.15.1-bookworm-slim AS build
# Temporal's SDK needs the system's certificates for its download.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates
WORKDIR /app
COPY package.json package-lock.json .npmrc tsconfig.json tsconfig.build.json ./
COPY packages packages
COPY scripts scripts
COPY src src
# Installing builds dist too; afterwards only what it needs to run is kept, with the interceptors for traces.
# They need exactly the version of Temporal's SDK.
RUN npm ci && npm install --omit=dev --ignore-scripts --save-prod \
  "@temporalio/interceptors-opentelemetry@$(node -p 'require("@temporalio/common/package.json").version')"
# The embedded server of "mandate start". The download matches the architecture of this stage.
COPY tools/temporal tools/temporal
RUN node scripts/install-temporal.ts /opt/temporal

FROM node:26.15.1-bookworm-slim
# Temporal's core reads the system's certificates, which the slim image does not have. Pipelines need git.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends ca-certificates git \
  && rm -rf /var/lib/apt/lists/*
# The agents' user may pass through the data folder, but not list it. Volumes that are mounted here take over the owner.
RUN install --directory --owner=node --group=node --mode=711 /var/lib/mandate \
  && install --directory --owner=node --group=node \
  /var/lib/mandate/artifacts /var/lib/mandate/registries /var/lib/mandate/workspaces /backups
# Whom agents' programs run as: see MANDATE_AGENT_USER in docker-compose.yml.
RUN useradd --uid 10001 --create-home agent
COPY --from=build /opt/temporal /opt/temporal
WORKDIR /app
COPY --from=build /app/node_modules node_modules
COPY --from=build /app/dist dist
COPY package.json LICENSE ./
COPY bin bin
COPY docs docs
COPY examples examples
COPY tools/temporal tools/temporal
# "docker exec" and health checks don't use the entry point.
RUN ln --symbolic /app/bin/mandate.js /usr/local/bin/mandate
# Every Compose role runs this image, so volumes, ports and health checks are left to whoever starts the container.
ENV NODE_ENV=production MANDATE_DATA=/var/lib/mandate TEMPORAL_CLI_PATH=/opt/temporal/temporal
# The user node, as a number, because Kubernetes can check only a number for runAsNonRoot.
USER 1000:1000
ENTRYPOINT ["node", "/app/bin/mandate.js"]
CMD ["--help"]
