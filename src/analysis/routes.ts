// The routes of an application, as its metrics label them.

/** More routes than these are counted together. */
export const MOST_ROUTES = 30;
export const OTHER_ROUTES = '(other)';
const LONGEST_ROUTE = 100;

/**
 * Labels that hold a path template: `uri` of Spring Boot, `handler` of prometheus-fastapi-instrumentator, `path` of
 * starlette_exporter and express-prom-bundle, `url` of Gin and Echo, `endpoint` of Axum, `route` of Ktor, `http_route` of
 * OpenTelemetry. Prometheus renames a label to `exported_…` where the target has one of that name.
 */
const PATH_LABELS = ['http_route', 'route', 'uri', 'handler', 'path', 'url', 'endpoint', 'exported_endpoint'];
/** Labels that hold names: gRPC by its Prometheus middleware and by OpenTelemetry, Rails, Django. */
const NAME_LABELS = [
  ['grpc_service', 'grpc_method'],
  ['rpc_service', 'rpc_method'],
  ['controller', 'action'],
  ['view'],
];

type Labels = ReadonlyMap<string, string>;

/** The labels that name a route in these series; []: none do. */
export const routeLabelsOf = (series: readonly Labels[]): readonly string[] => {
  const path = PATH_LABELS.find((label) => series.some((labels) => labels.get(label)?.startsWith('/')));
  if (path !== undefined) return [path];
  return NAME_LABELS.find((names) => series.some((labels) => names.every((name) => labels.has(name)))) ?? [];
};

export const arePaths = (routeLabels: readonly string[]): boolean => PATH_LABELS.includes(routeLabels[0] ?? '');

export const routeOf = (labels: Labels, routeLabels: readonly string[]): string =>
  routeLabels
    .map((name) => labels.get(name) ?? '')
    .join('/')
    .slice(0, LONGEST_ROUTE);

const HEALTH =
  /^(?:\/(?:api|v\d+|q|-))*\/_{0,2}(?:health(?:z|y|[-_]?check)?|livez|liveness|readyz|readiness)(?:\/(?:live(?:ness)?|ready|readiness|started|startup))?\/?$/i;
const MANAGEMENT = /^(?:\/q)?\/metrics\/?$|^\/actuator(?:\/|$)|^\/-\/ready$|^grpc\.health\.v1\.Health\//;

/** Routes that exist for probes and scrapes only. `/`, `/ping` and the like may have users: see probes.ts. */
export const isProbeRoute = (route: string): boolean => HEALTH.test(route) || MANAGEMENT.test(route);
