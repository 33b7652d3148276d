// Generates the tables in docs/routers from the router registry and the rows of the e2e suite.

import {
  GATEWAY_PROFILES,
  type GatewayProfile,
  GENERIC_GATEWAY_PROFILE,
} from '../src/adapters/routers/gateway-api/profiles.ts';
import { routers } from '../src/adapters/routers/index.ts';
import { UNSUPPORTED_ROUTERS } from '../src/adapters/routers/unsupported.ts';
import { getApiGroup, type Permission } from '../src/base/kube/objects.ts';
import { mergePermissions } from '../src/base/kube/rbac.ts';
import { canRouteBy } from '../src/base/model/traffic.ts';
import type { TrafficRouter } from '../src/base/ports/traffic-router.ts';
import { formatDuration } from '../src/base/util/format.ts';
import { ALL_ROUTER_ROWS, type RouterRow } from '../test/e2e/suites/routers/rows.ts';
import { findRouterDocs } from './doc-sections.ts';
import { formatInlineCode, renderDocsTable } from './tables.ts';

const formatBasisPoints = (basisPoints: number): string => `${basisPoints / 100}%`;
const listRouterTestRows = (router: TrafficRouter): readonly RouterRow[] =>
  ALL_ROUTER_ROWS.filter((row) => row.router === router.name);

const formatSmallestStep = ({ capabilities }: TrafficRouter): string =>
  capabilities.splitUnit === 'pods' ? 'one pod' : formatBasisPoints(capabilities.weightGranularity);

/** Groups test rows by a shared text. If there are several groups, each lists its kinds. */
const formatGroupedRows = (rows: readonly RouterRow[], getGroupText: (row: RouterRow) => string): string => {
  const groupTexts = [...new Set(rows.map(getGroupText))];
  return groupTexts
    .map((text) => {
      const kinds = [...new Set(rows.filter((row) => getGroupText(row) === text).map(formatKindWithVariant))];
      return groupTexts.length === 1 ? text : `${text} (${kinds.join(', ')})`;
    })
    .join('; ');
};

const formatKindWithVariant = ({ kind, by }: RouterRow): string => (by === undefined ? kind : `${kind} ${by}`);

// --- README and overview --------------------------------------------------------

const VERIFICATION_LABELS = { V0: 'written', V1: 'accepted', V2: 'programmed' } as const;

const describeSchemaOrigin = ({ schema }: RouterRow): string => {
  if (schema === 'own schema') return 'our own schema';
  return schema === 'built in' ? 'the Ingress schema' : 'the official CRD';
};

const formatTestedOnCell = (router: TrafficRouter): string =>
  formatGroupedRows(
    listRouterTestRows(router),
    (row) => row.plane ?? `*${describeSchemaOrigin(row)}${row.proxy === undefined ? ' only' : ' and a proxy'}*`,
  );

const formatRouterLink = ({ name }: TrafficRouter, folder: string): string =>
  `[${formatInlineCode(name)}](${folder}${findRouterDocs(name).link})`;

const formatPreviewMethods = ({ capabilities, preview }: TrafficRouter): string =>
  preview === undefined
    ? 'no'
    : [
        ...(['header', 'cookie'] as const).filter((kind) => canRouteBy(capabilities, kind)),
        ...(capabilities.headerPatterns ?? []),
      ].join(', ');

/** Renders the table of all routers. `folder` is the path from the document to docs/routers. */
export const renderAllRoutersTable = (folder: string): string =>
  renderDocsTable(
    ['Router', 'Smallest step', 'Preview by', 'Verification', 'Tested on'],
    routers.map((router) => [
      formatRouterLink(router, folder),
      formatSmallestStep(router),
      formatPreviewMethods(router),
      VERIFICATION_LABELS[router.capabilities.verificationLevel],
      formatTestedOnCell(router),
    ]),
  );

export const renderReadmeRouters = (): string =>
  routers.map((router) => formatRouterLink(router, 'docs/routers/')).join(', ');

// --- a router's page ------------------------------------------------------------

const describeSchemaWithSource = (row: RouterRow): string => {
  const [, age = '', source] = /^official(.*?), (.+)$/.exec(row.schema) ?? [];
  return source === undefined ? describeSchemaOrigin(row) : `${describeSchemaOrigin(row)}${age} (${source})`;
};

const formatTestedOnLine = (router: TrafficRouter): string => {
  const rows = listRouterTestRows(router);
  const text = formatGroupedRows(rows, (row) => {
    if (row.plane !== null) return `real traffic through ${row.plane}`;
    return row.proxy === undefined
      ? `${describeSchemaWithSource(row)} only`
      : `${describeSchemaWithSource(row)}, and ${row.proxy}`;
  });
  const caveat = rows.every(({ plane }) => plane === null) ? ' **Never run against the real controller.**' : '';
  return `**Tested on:** ${text}.${caveat}`;
};

const formatRouteKinds = ({ kinds }: TrafficRouter): string =>
  kinds
    .map(
      (kind) =>
        `${formatInlineCode(`${kind.aliases[0]}/NAME`)} (${kind.kind}, ${getApiGroup(kind)}/${kind.versions.join(', ')})`,
    )
    .join(', ');

const formatPermissions = (permissions: readonly Permission[]): string =>
  [...Map.groupBy(mergePermissions(permissions), ({ verbs }) => verbs.join(', '))]
    .map(([verbs, samePermissions]) => {
      const resources = samePermissions.map(({ group, resource }) =>
        formatInlineCode(group === '' ? resource : `${resource}.${group}`),
      );
      return `${verbs} on ${resources.join(', ')}`;
    })
    .join('; ');

/** Lists the RBAC permissions that only `preview` needs. */
const listPreviewOnlyPermissions = (router: TrafficRouter): readonly Permission[] => {
  const isGranted = ({ group, resource, verbs }: Permission): boolean =>
    mergePermissions(router.permissions).some(
      (granted) =>
        granted.group === group && granted.resource === resource && verbs.every((verb) => granted.verbs.includes(verb)),
    );
  return (router.preview?.permissions ?? []).filter((permission) => !isGranted(permission));
};

/** Renders the summary at the top of a router's page. */
const renderRouterSummary = (router: TrafficRouter): string => {
  const facts: readonly (readonly [string, string])[] = [
    ['Routes', formatRouteKinds(router)],
    ['Writes', router.writtenFields.join('; ')],
    [
      'Verification',
      `${VERIFICATION_LABELS[router.capabilities.verificationLevel]}, settle time ${formatDuration(router.capabilities.settleMs)}`,
    ],
    ['RBAC', formatPermissions(router.permissions)],
    ['RBAC for `preview`', formatPermissions(listPreviewOnlyPermissions(router))],
  ];
  const list = facts.filter(([, text]) => text !== '').map(([name, text]) => `- **${name}:** ${text}`);
  return `${formatTestedOnLine(router)}\n\n${list.join('\n')}`;
};

const formatGatewayLimits = ({ weightLimits }: GatewayProfile): string =>
  `weights up to ${weightLimits.relative.maxWeight.toLocaleString('en-US')}, ${weightLimits.maxBackends} backends`;

const NOTE_FORMATTERS: readonly ((profile: GatewayProfile) => string)[] = [
  ({ acceptanceNote }) => `accepted ${acceptanceNote}`,
  formatGatewayLimits,
  ({ stickinessNote }) => `sticky sessions: ${stickinessNote}`,
  ({ dataPlane: { presetName }, metricsNote }) =>
    presetName === null ? metricsNote : `${formatInlineCode(`preset: ${presetName}`)} (${metricsNote})`,
];

/** Renders the table of Gateway API implementations. Its notes list only the differences from the generic profile. */
const renderGatewayProfilesTable = (): string =>
  renderDocsTable(
    ['Implementation', 'Verification, settle time', 'Notes'],
    [...GATEWAY_PROFILES, GENERIC_GATEWAY_PROFILE].map((profile) => [
      profile.title,
      `${VERIFICATION_LABELS[profile.acceptedVerification]}, ${formatDuration(profile.settleMs)}`,
      NOTE_FORMATTERS.filter(
        (note) => profile === GENERIC_GATEWAY_PROFILE || note(profile) !== note(GENERIC_GATEWAY_PROFILE),
      )
        .map((note) => note(profile))
        .join('; '),
    ]),
  );

export const ROUTER_TABLES: Readonly<Record<string, () => string>> = {
  ...Object.fromEntries(routers.map((router) => [`router-${router.name}`, () => renderRouterSummary(router)])),
  'gateway-implementations': renderGatewayProfilesTable,
};

// --- the overview ----------------------------------------------------------------

export const renderUnsupportedRoutersTable = (): string =>
  renderDocsTable(
    ['Unsupported', 'Why', 'Instead'],
    UNSUPPORTED_ROUTERS.map(({ name, reason, advice, docsAnchor }) => [
      docsAnchor === undefined ? name : `[${name}](#${docsAnchor})`,
      reason,
      advice,
    ]),
  );
