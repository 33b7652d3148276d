// The tables of the routers, from their registry and from the rows of the e2e suite that tries them.
import { ROWS, type RouterRow } from '../e2e/suites/routers/rows.ts';
import { groupOf, objectRef, type Permission } from '../src/kube/objects/objects.ts';
import { mergePermissions } from '../src/kube/objects/rbac.ts';
import type { TrafficRouter } from '../src/ports/traffic-router.ts';
import type { Target } from '../src/rollout/model/plan.ts';
import { gatewayApi } from '../src/routers/gateway-api/gateway-api.ts';
import { routers } from '../src/routers/index.ts';
import { istio } from '../src/routers/istio/istio.ts';
import { nginx } from '../src/routers/nginx/nginx.ts';
import { REFUSED_ROUTES } from '../src/routers/refused.ts';
import { replicas } from '../src/routers/replicas.ts';
import { traefik } from '../src/routers/traefik/traefik.ts';
import { formatDuration } from '../src/util/format.ts';
import { code, table } from './tables.ts';

const percent = (basisPoints: number): string => `${basisPoints / 100} %`;
const rowsOf = (router: TrafficRouter): readonly RouterRow[] => ROWS.filter((row) => row.router === router.name);

const finest = ({ abilities }: TrafficRouter): string =>
  abilities.unit === 'pods' ? 'one pod' : percent(abilities.granularity);

/** Rows by what they have in common, each with its kinds where there are several. */
const grouped = (rows: readonly RouterRow[], commonOf: (row: RouterRow) => string): string => {
  const common = [...new Set(rows.map(commonOf))];
  return common
    .map((text) => {
      const kinds = [...new Set(rows.filter((row) => commonOf(row) === text).map(withBy))];
      return common.length === 1 ? text : `${text} (${kinds.join(', ')})`;
    })
    .join('; ');
};

const withBy = ({ kind, by }: RouterRow): string => (by === undefined ? kind : `${kind} ${by}`);

// --- README and overview --------------------------------------------------------

/** Real data planes; without one, what stands for it. */
const triedOn = (router: TrafficRouter): string =>
  grouped(
    rowsOf(router),
    ({ plane, proxy, schema }) => plane ?? proxy ?? (schema === 'own schema' ? '*own schema*' : '*schema only*'),
  );

const worksOn = ({ kinds }: TrafficRouter): string =>
  kinds.length === 0 ? 'the number of pods' : [...new Set(kinds.map(({ kind }) => code(kind)))].join(', ');

const wordsOf = ({ name, kinds }: TrafficRouter): string =>
  kinds.length === 0 ? code(name) : kinds.map(({ aliases }) => code(`${aliases[0]}/NAME`)).join(', ');

const linkTo = ({ name }: TrafficRouter, folder: string): string => `[${code(name)}](${folder}${name}.md)`;

/** What chosen requests are told by. */
const previewBy = ({ abilities, preview }: TrafficRouter): string =>
  preview === undefined ? 'no' : (['header', 'cookie'] as const).filter((kind) => abilities[kind]).join(', ');

/** `folder`: where the pages are, seen from the document. */
export const routersTable = (folder: string): string =>
  table(
    ['Router', '`route`', 'Works on', 'Finest weight', 'Preview by', 'Verified without traffic', 'Tried on'],
    routers.map((router) => [
      linkTo(router, folder),
      wordsOf(router),
      worksOn(router),
      finest(router),
      previewBy(router),
      router.abilities.rung,
      triedOn(router),
    ]),
  );

/** Those that most people have. */
const FEW: readonly TrafficRouter[] = [gatewayApi, istio, nginx, traefik, replicas];

/** For the README. `prefix`: where the pages are, seen from the document. */
export const fewRoutersTable = (prefix: string): string =>
  table(
    ['Router', '`route`', 'Works on', 'Finest weight', 'Tried on'],
    FEW.map((router) => [linkTo(router, prefix), wordsOf(router), worksOn(router), finest(router), triedOn(router)]),
  );

// --- a router's page ------------------------------------------------------------

const kindsText = ({ kinds }: TrafficRouter): string =>
  kinds
    .map((kind) => {
      const [first = '', ...older] = kind.versions;
      const versions = [`${groupOf(kind)}/${first}`, ...older].map(code).join(', ');
      return `${code(`${kind.aliases[0]}/NAME`)}: ${code(kind.kind)} of ${versions}`;
    })
    .join('<br>');

/** What it would make for a Deployment, a Service and a route that are all called `checkout`. */
const makes = ({ name, kinds, creates }: TrafficRouter): readonly string[] => {
  if (creates === undefined) return [];
  const all = kinds.flatMap((kind) =>
    creates({ ...SAMPLE, router: name, routes: [objectRef(kind, 'shop', 'checkout')] } as Target),
  );
  return [...new Set(all.map(({ kind, name: made }) => `${code(`${kind} ${made}`)} for a route \`checkout\``))];
};

const SAMPLE: Omit<Target, 'router' | 'routes'> = {
  rolloutId: 'r1',
  namespace: 'shop',
  deployment: 'checkout',
  canaryDeployment: 'checkout-canary',
  service: 'checkout',
  canaryService: 'checkout-canary',
  relabel: {},
  images: [],
  template: null,
  companions: [],
  autoscaler: null,
  pair: null,
  annotations: {},
};

/** Why is said only of what is no route of the router. */
const rightsText = ({ kinds, permissions }: TrafficRouter): string => {
  const restOf = ({ group, resource, why }: Permission): string => {
    const isRoute = kinds.some((kind) => kind.plural === resource && groupOf(kind) === group);
    return `${group === '' ? '' : ` of ${code(group)}`}${isRoute ? '' : `, to ${why}`}`;
  };
  const alike = Map.groupBy(mergePermissions(permissions), (one) => one.verbs.join(', ') + restOf(one));
  return [...alike.values()]
    .flatMap(([first, ...others]) => {
      if (first === undefined) return [];
      const resources = [first, ...others].map(({ resource }) => code(resource)).join(', ');
      return `${first.verbs.join(', ')} on ${resources}${restOf(first)}`;
    })
    .join('<br>');
};

/** Those that a preview needs and the weights do not. */
const previewRights = (router: TrafficRouter): string => {
  const isThere = ({ group, resource, verbs }: Permission): boolean =>
    mergePermissions(router.permissions).some(
      (one) => one.group === group && one.resource === resource && verbs.every((verb) => one.verbs.includes(verb)),
    );
  return rightsText({ ...router, permissions: (router.preview?.permissions ?? []).filter((one) => !isThere(one)) });
};

/** What is special about one router, for its page. The overview has the rest. */
export const routerTables = (router: TrafficRouter): string => {
  const rows: readonly (readonly [string, string])[] = [
    ['`route`', kindsText(router)],
    ['Writes', router.writes.join('<br>')],
    ['Makes, and removes', makes(router).join('<br>')],
    ['Settle time', formatDuration(router.abilities.settleMs)],
    ['Writes checked against', grouped(rowsOf(router), ({ schema }) => schema)],
    ['Rights', rightsText(router)],
    ['With `preview`', previewRights(router)],
  ];
  return table(
    ['', ''],
    rows.filter(([, text]) => text !== ''),
  );
};

export const ROUTER_TABLES: Readonly<Record<string, () => string>> = Object.fromEntries(
  routers.map((router) => [`router-${router.name}`, () => routerTables(router)]),
);

// --- the overview ----------------------------------------------------------------

export const refusedRoutes = (): string =>
  table(
    ['Refused', 'Why', 'Instead'],
    REFUSED_ROUTES.map(({ name, why, wayOut, page }) => [
      page === undefined ? name : `[${name}](${page}.md)`,
      why,
      wayOut,
    ]),
  );
