import type { RouteKind, TrafficRouter } from '../../ports/traffic-router.ts';
import { fieldsOf } from '../../util/shape.ts';
import type { Unsplit } from '../base/kinds.ts';
import { withPreviewRules } from '../base/preview/within.ts';
import { sidesOf } from '../base/weighted/leads.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { previewRules } from './preview.ts';
import { splitsDialect } from './splits.ts';
import { sorting } from './upstreams.ts';

const kindOf = (kind: string, plural: string): RouteKind => ({
  apiVersion: 'k8s.nginx.org/v1',
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions: ['v1'],
});

/** https://docs.nginx.com/nginx-ingress-controller/configuration/transportserver-resource/ (one action, without splits) */
const transportServer: Unsplit = {
  kind: {
    apiVersion: 'k8s.nginx.org/v1',
    kind: 'TransportServer',
    plural: 'transportservers',
    versions: ['v1', 'v1alpha1'],
  },
  leads: (object, service) => {
    const { pass } = fieldsOf(fieldsOf(object['spec'])['action']);
    return typeof pass === 'string' && sorting(object, sidesOf(service))(pass).role === 'stable';
  },
};

const router = weightedRouter({
  name: 'f5',
  title: 'F5 NGINX Ingress Controller: VirtualServer and VirtualServerRoute',
  dialects: [
    splitsDialect(kindOf('VirtualServer', 'virtualservers'), 'routes'),
    splitsDialect(kindOf('VirtualServerRoute', 'virtualserverroutes'), 'subroutes'),
  ],
  unsplit: [transportServer],
  // `status.state` names no generation.
  rung: 'V0',
  // NGINX is reloaded, which takes seconds where there are many hosts; no figure is published.
  settleMs: 15_000,
  writes: [
    '`spec.routes[].splits[].weight` (`subroutes` in a VirtualServerRoute), also of `matches`; a rule with one action becomes two splits, and back',
    "a copy of stable's entry in `spec.upstreams` for the canary",
  ],
});

/** NGINX Ingress Controller of F5, by its own kinds. */
export const f5: TrafficRouter = withPreviewRules(router, previewRules);
