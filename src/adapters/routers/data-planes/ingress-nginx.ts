// Source paths refer to ingress-nginx 1.11.0.
import { readNginxAnnotation } from '../../../base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { DataPlane, MetricsLimit, RouteInRollout } from '../../../base/ports/data-plane.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';
import { readUserRoute, toTargetWithServices } from '../base/sibling/copies.ts';
import { listIngressesForService, listIngressPathsToService } from '../nginx/ingress.ts';
import { APP_METRICS_ADVICE, GRPC_FAILURES_AS_200 } from './limits.ts';

/** The preset selects series by Service, so it also covers Ingresses that `route` does not name. */
const listCountedIngresses = ({ cache, ref, object, target }: RouteInRollout): readonly KubeObject[] => {
  const targetWithServices = toTargetWithServices(target);
  if (targetWithServices === null) return [];
  const ingresses = listIngressesForService(readUserRoute(cache, ref, object), targetWithServices);
  return ingresses.toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name));
};

const findIngressWithAnnotation = (route: RouteInRollout, name: string, pattern: RegExp): string | undefined =>
  listCountedIngresses(route).find((ingress) => pattern.test(readNginxAnnotation(ingress, name) ?? ''))?.metadata.name;

/** The metrics hold the error page's status (nginx.tmpl, CUSTOM_ERRORS). The built-in default backend answers 404. */
const ERROR_PAGES: MetricsLimit = {
  summary: 'error pages of the annotation `custom-http-errors`',
  detect: (route) => {
    const name = findIngressWithAnnotation(route, 'custom-http-errors', /\b5\d\d\b/);
    if (name === undefined) return null;
    return {
      rule: 'preset-hides-errors',
      message: `Ingress ${name} has custom-http-errors, so ingress-nginx counts the error page's status instead of the 5xx`,
      advice: `${APP_METRICS_ADVICE} Or make the error page repeat the status in its request header X-Code.`,
      prefersAppMetrics: true,
      errorPageStatus: '404',
    };
  },
};

/** Only the final status is counted (lua/monitor.lua). By default, only connection errors and timeouts are retried. */
const NEXT_UPSTREAM_RETRIES: MetricsLimit = {
  summary: 'retried attempts',
  detect: (route) => {
    const name = findIngressWithAnnotation(route, 'proxy-next-upstream', /\bhttp_5/);
    if (name === undefined) return null;
    return {
      rule: 'preset-hides-errors',
      message: `Ingress ${name} retries 5xx responses (proxy-next-upstream), and ingress-nginx counts only the last attempt`,
      advice: APP_METRICS_ADVICE,
    };
  },
};

const isWildcardHost = (host: string): boolean => host === '' || host.startsWith('*');
const toHostRegex = (host: string): string => host.replaceAll('.', '[.]');

/**
 * A request is counted only if some Ingress spells out its Host (metric/collectors/socket.go, handleMessage). With
 * either flag in the advice, stable has a series without a host, or with a host that its Ingresses do not name.
 */
const WILDCARD_HOSTS: MetricsLimit = {
  summary: 'wildcard hosts, and rules without a host',
  detect: (route) => {
    const ingresses = listCountedIngresses(route);
    const paths = ingresses.flatMap((ingress) => listIngressPathsToService(ingress, route.target.service ?? ''));
    const aliases = ingresses.flatMap(
      (ingress) => readNginxAnnotation(ingress, 'server-alias')?.match(/[\w.*-]+/g) ?? [],
    );
    const hosts = [...new Set([...paths.map(({ host }) => host), ...aliases])];
    const wildcards = hosts.filter(isWildcardHost).map((host) => (host === '' ? 'a rule without a host' : host));
    if (wildcards.length === 0) return null;
    const plainHosts = hosts.filter((host) => !host.includes('*') && host !== '');
    return {
      rule: 'preset-misses-requests',
      message: `By default, ingress-nginx does not count requests for ${formatNameList(wildcards)}`,
      advice:
        'Start the controller with `--metrics-per-host=false`, or from 1.12 with `--metrics-per-undefined-host`. Or use application metrics, with `preset: http` or `preset: otel`.',
      prefersAppMetrics: true,
      // `_` is the name of the catch-all server, and the host of a request without a Host header.
      disprovedBy: `host!~"${['_', ...plainHosts.map(toHostRegex)].join('|')}"`,
    };
  },
};

export const INGRESS_NGINX_DATA_PLANE: DataPlane = {
  title: 'ingress-nginx',
  presetName: 'nginx',
  // Stable's upstream is looked up first. If it has no endpoints, the canary is never considered (lua/balancer.lua,
  // get_balancer; https://github.com/kubernetes/ingress-nginx/issues/9635).
  readyStableRequirement: { controller: 'ingress-nginx', httpStatus: 503 },
  hiddenErrors: [
    ERROR_PAGES,
    { summary: "the same setting in the controller's ConfigMap" },
    NEXT_UPSTREAM_RETRIES,
    GRPC_FAILURES_AS_200,
  ],
  uncountedRequests: [WILDCARD_HOSTS, { summary: '3xx and OPTIONS, which the preset excludes' }],
};
