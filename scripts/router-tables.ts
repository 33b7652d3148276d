// Generates the tables in docs/routers from the router registry and the rows of the e2e suite.

import { getApiGroup, type Permission } from '../src/kube/objects/objects.ts';
import { mergePermissions } from '../src/kube/objects/rbac.ts';
import type { TrafficRouter } from '../src/ports/traffic-router.ts';
import { gatewayApiRouter } from '../src/routers/gateway-api/gateway-api.ts';
import { GATEWAY_PROFILES, type GatewayProfile, GENERIC_GATEWAY_PROFILE } from '../src/routers/gateway-api/profiles.ts';
import { routers } from '../src/routers/index.ts';
import { istioRouter } from '../src/routers/istio/istio.ts';
import { nginxRouter } from '../src/routers/nginx/nginx.ts';
import { replicasRouter } from '../src/routers/replicas.ts';
import { traefikRouter } from '../src/routers/traefik/traefik.ts';
import { UNSUPPORTED_ROUTERS } from '../src/routers/unsupported.ts';
import { formatDuration } from '../src/util/format.ts';
import { ALL_ROWS, type RouterRow } from '../test/e2e/suites/routers/rows.ts';
import { code, table } from './tables.ts';

const percent = (basisPoints: number): string => `${basisPoints / 100}%`;
const rowsOf = (router: TrafficRouter): readonly RouterRow[] => ALL_ROWS.filter((row) => row.router === router.name);

const finest = ({ abilities }: TrafficRouter): string =>
  abilities.unit === 'pods' ? 'one pod' : percent(abilities.granularity);

/** Groups rows by a shared text. With several groups, each lists its kinds. */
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

const LEVELS = { V0: 'written', V1: 'accepted', V2: 'programmed' } as const;

const schemaKind = ({ schema }: RouterRow): string => {
  if (schema === 'own schema') return 'our own schema';
  return schema === 'built in' ? 'the Ingress schema' : 'the official CRD';
};

const testedOn = (router: TrafficRouter): string =>
  grouped(
    rowsOf(router),
    (row) => row.plane ?? `*${schemaKind(row)}${row.proxy === undefined ? ' only' : ' and a proxy'}*`,
  );

const wordsOf = ({ name, kinds }: TrafficRouter): string =>
  kinds.length === 0 ? code(name) : kinds.map(({ aliases }) => code(`${aliases[0]}/NAME`)).join(', ');

const linkTo = ({ name }: TrafficRouter, folder: string): string => `[${code(name)}](${folder}${name}.md)`;

const previewBy = ({ abilities, preview }: TrafficRouter): string =>
  preview === undefined ? 'no' : (['header', 'cookie'] as const).filter((kind) => abilities[kind]).join(', ');

/** `folder` is the path from the document to docs/routers. */
export const routersTable = (folder: string): string =>
  table(
    ['Router', 'Smallest step', 'Preview by', 'Verification', 'Tested on'],
    routers.map((router) => [
      linkTo(router, folder),
      finest(router),
      previewBy(router),
      LEVELS[router.abilities.rung],
      testedOn(router),
    ]),
  );

const MOST_USED: readonly TrafficRouter[] = [gatewayApiRouter, istioRouter, nginxRouter, traefikRouter, replicasRouter];

/** For the README. `prefix` is the path from the document to docs/routers. */
export const fewRoutersTable = (prefix: string): string =>
  table(
    ['Router', '`route`', 'Smallest step', 'Tested on'],
    MOST_USED.map((router) => [linkTo(router, prefix), wordsOf(router), finest(router), testedOn(router)]),
  );

// --- a router's page ------------------------------------------------------------

const schemaText = (row: RouterRow): string => {
  const [, age = '', source] = /^official(.*?), (.+)$/.exec(row.schema) ?? [];
  return source === undefined ? schemaKind(row) : `${schemaKind(row)}${age} (${source})`;
};

const testedText = (router: TrafficRouter): string => {
  const rows = rowsOf(router);
  const text = grouped(rows, (row) => {
    if (row.plane !== null) return `real traffic through ${row.plane}`;
    return row.proxy === undefined ? `${schemaText(row)} only` : `${schemaText(row)}, and ${row.proxy}`;
  });
  const caveat = rows.every(({ plane }) => plane === null) ? ' **Never run against the real controller.**' : '';
  return `**Tested on:** ${text}.${caveat}`;
};

const kindsText = ({ kinds }: TrafficRouter): string =>
  kinds
    .map(
      (kind) => `${code(`${kind.aliases[0]}/NAME`)} (${kind.kind}, ${getApiGroup(kind)}/${kind.versions.join(', ')})`,
    )
    .join(', ');

const permissionsText = (permissions: readonly Permission[]): string =>
  [...Map.groupBy(mergePermissions(permissions), ({ verbs }) => verbs.join(', '))]
    .map(([verbs, same]) => {
      const resources = same.map(({ group, resource }) => code(group === '' ? resource : `${resource}.${group}`));
      return `${verbs} on ${resources.join(', ')}`;
    })
    .join('; ');

/** The permissions that only `preview` needs. */
const previewPermissions = (router: TrafficRouter): readonly Permission[] => {
  const isGranted = ({ group, resource, verbs }: Permission): boolean =>
    mergePermissions(router.permissions).some(
      (one) => one.group === group && one.resource === resource && verbs.every((verb) => one.verbs.includes(verb)),
    );
  return (router.preview?.permissions ?? []).filter((one) => !isGranted(one));
};

/** The top of a router's page. */
const routerFacts = (router: TrafficRouter): string => {
  const facts: readonly (readonly [string, string])[] = [
    ['Routes', kindsText(router)],
    ['Writes', router.writes.join('; ')],
    ['Verification', `${LEVELS[router.abilities.rung]}, settle time ${formatDuration(router.abilities.settleMs)}`],
    ['RBAC', permissionsText(router.permissions)],
    ['RBAC for `preview`', permissionsText(previewPermissions(router))],
  ];
  const list = facts.filter(([, text]) => text !== '').map(([name, text]) => `- **${name}:** ${text}`);
  return `${testedText(router)}\n\n${list.join('\n')}`;
};

const limitsText = ({ limits }: GatewayProfile): string =>
  `weights up to ${limits.relative.largest.toLocaleString('en-US')}, ${limits.maxBackends} backends`;

const NOTES: readonly ((profile: GatewayProfile) => string)[] = [
  ({ acceptance }) => `accepted ${acceptance}`,
  limitsText,
  ({ stickiness }) => `sticky sessions: ${stickiness}`,
  ({ preset, metrics }) => (preset === null ? metrics : `${code(`preset: ${preset}`)} (${metrics})`),
];

/** Notes list only what differs from the generic profile. */
const gatewayImplementations = (): string =>
  table(
    ['Implementation', 'Verification, settle time', 'Notes'],
    [...GATEWAY_PROFILES, GENERIC_GATEWAY_PROFILE].map((profile) => [
      profile.title,
      `${LEVELS[profile.accepted]}, ${formatDuration(profile.settleMs)}`,
      NOTES.filter((note) => profile === GENERIC_GATEWAY_PROFILE || note(profile) !== note(GENERIC_GATEWAY_PROFILE))
        .map((note) => note(profile))
        .join('; '),
    ]),
  );

export const ROUTER_TABLES: Readonly<Record<string, () => string>> = {
  ...Object.fromEntries(routers.map((router) => [`router-${router.name}`, () => routerFacts(router)])),
  'gateway-implementations': gatewayImplementations,
};

// --- the overview ----------------------------------------------------------------

export const refusedRoutes = (): string =>
  table(
    ['Unsupported', 'Why', 'Instead'],
    UNSUPPORTED_ROUTERS.map(({ name, why, wayOut, page }) => [
      page === undefined ? name : `[${name}](${page}.md)`,
      why,
      wayOut,
    ]),
  );
