// Lists histories that once went wrong, and that a seed draws rarely or never.
import { type AppLayout, type AppVersion, FAULTS, PLAIN_VERSION } from './application.ts';
import type { FilesRelease, History, HistoryStep, ReleaseEnding, TeamTool } from './history.ts';

interface WrittenHistory {
  readonly name: string;
  readonly tools: readonly TeamTool[];
  readonly layout?: Partial<AppLayout>;
  readonly installed?: Partial<AppVersion>;
  readonly steps: readonly HistoryStep[];
}

const HELM: readonly TeamTool[] = ['helm-3', 'helm-4'];
const APPLY_AND_HELM: readonly TeamTool[] = ['kubectl', ...HELM];
const ROLLBACK: HistoryStep = { kind: 'rollback' };
const BAD: ReleaseEnding = { kind: 'bad' };
/** With the routes outside the chart, Helm is the first to write the worker. */
const INSIDE_HELM = /^PATCH deployments\/worker$/;
/** A server-side apply creates an object with a PATCH. */
const CREATES_POLICY = /^(?:POST networkpolicies|PATCH networkpolicies\/allow-all)$/;

const buildVersion = (number: number, changes: Partial<AppVersion>): AppVersion => ({
  ...PLAIN_VERSION,
  ...{ tag: `v${number}`, apiTag: `v${number}`, commit: `c${number}` },
  ...changes,
});

const release = (
  number: number,
  changes: Partial<AppVersion>,
  ending: ReleaseEnding = { kind: 'promoted' },
): FilesRelease => ({
  kind: 'release',
  version: buildVersion(number, ending.kind === 'bad' ? { ...changes, tag: `v${number}-bad100` } : changes),
  ending,
  prune: true,
});

const DEFINITIONS: readonly WrittenHistory[] = [
  {
    name: 'hooks-change-stable',
    tools: HELM,
    layout: { hasHooks: true },
    steps: [release(1, { readable: ['secrets'], workerQueue: 'q1' }, BAD)],
  },
  {
    name: 'hooks-come-back',
    tools: HELM,
    layout: { hasHooks: true },
    installed: { token: 'made-up-token-0' },
    steps: [release(1, { token: 'made-up-token-1', readable: ['secrets'], workerQueue: 'q1' }), ROLLBACK, ROLLBACK],
  },
  { name: 'new-access', tools: APPLY_AND_HELM, steps: [release(1, { hasWideAccess: true }, BAD)] },
  {
    name: 'killed-after-create',
    tools: APPLY_AND_HELM,
    steps: [release(1, { hasWideAccess: true }, { kind: 'killed', at: CREATES_POLICY, recovery: 'abort' })],
  },
  {
    name: 'killed-after-create-re-run',
    tools: HELM,
    steps: [release(1, { hasWideAccess: true }, { kind: 'killed', at: CREATES_POLICY, recovery: 're-run' }), ROLLBACK],
  },
  {
    name: 'kept-database',
    tools: APPLY_AND_HELM,
    steps: [release(1, { databaseReplicas: 1 }, BAD), release(2, {})],
  },
  {
    name: 'team-adopts-database',
    tools: ['server-side', 'helm-4'],
    steps: [release(1, { databaseReplicas: 1 }, { kind: 'aborted' })],
  },
  {
    name: 'adopted-topic',
    tools: APPLY_AND_HELM,
    steps: [release(1, { topicPartitions: 2 }), ROLLBACK, release(2, { topicPartitions: 6 }), ROLLBACK],
  },
  {
    name: 'larger-claim',
    tools: APPLY_AND_HELM,
    installed: { mediaGi: 1 },
    steps: [release(1, { mediaGi: 5 }), ROLLBACK],
  },
  {
    name: 'scaled-database',
    tools: APPLY_AND_HELM,
    installed: { databaseReplicas: 1 },
    steps: [release(1, { databaseReplicas: 2 }), ROLLBACK],
  },
  {
    name: 'pruned-service',
    tools: APPLY_AND_HELM,
    installed: { search: 'search' },
    steps: [release(1, { search: 'finder' }), ROLLBACK],
  },
  {
    name: 'retired-service',
    tools: APPLY_AND_HELM,
    installed: { search: 'search' },
    steps: [release(1, { search: null }), ROLLBACK],
  },
  {
    name: 'edit-between-rollbacks',
    tools: HELM,
    steps: [
      release(1, {}),
      { kind: 'image', tag: 'v2', followers: true, ending: { kind: 'promoted' } },
      ROLLBACK,
      { kind: 'edit', edit: 'add-web-env' },
      { kind: 'rollback', namesChart: true },
    ],
  },
  {
    name: 'short-helm-history',
    tools: HELM,
    layout: { helmFlags: ['--history-max=2'] },
    installed: { flags: { BETA: 'f0' } },
    steps: [release(1, { flags: { BETA: 'f1' } }), release(2, {}), ROLLBACK],
  },
  {
    name: 'killed-rollback',
    tools: HELM,
    steps: [
      { kind: 'team-deploy', version: buildVersion(1, { databaseReplicas: 1 }) },
      { kind: 'rollback', kill: { at: INSIDE_HELM, sweep: true, again: 'new-run' } },
    ],
  },
  ...FAULTS.map(
    (fault): WrittenHistory => ({
      name: `incident-${fault}`,
      tools: fault === 'target-port' ? HELM : APPLY_AND_HELM,
      layout: { hasRoutesInFiles: true },
      steps: [
        {
          kind: 'incident',
          version: buildVersion(1, { fault, ...(fault === 'stuck' && { tag: 'v1-crash' }) }),
          by: 'team',
          wayOut: 'rollback',
        },
      ],
    }),
  ),
  {
    name: 'scaled-to-zero',
    tools: HELM,
    layout: { hasRoutesInFiles: false },
    steps: [
      { kind: 'incident', version: buildVersion(1, { fault: 'zero-replicas' }), by: 'action', wayOut: 'rollback' },
    ],
  },
  {
    name: 'killed-after-rollback',
    tools: APPLY_AND_HELM,
    steps: [
      release(1, { tag: PLAIN_VERSION.tag, apiTag: PLAIN_VERSION.apiTag }),
      { kind: 'rollback', kill: { at: /^DELETE configmaps\/web-rollback-/, sweep: true, again: 're-run' } },
    ],
  },
  {
    name: 'killed-then-api',
    tools: HELM,
    layout: { services: ['web', 'api'] },
    installed: { databaseReplicas: 1 },
    steps: [
      release(1, { databaseReplicas: 1 }, { kind: 'killed', at: INSIDE_HELM, recovery: 'none' }),
      { ...release(2, { databaseReplicas: 1, tag: 'v1' }), deployment: 'api' },
    ],
  },
];

export const WRITTEN_HISTORIES: readonly History[] = DEFINITIONS.flatMap(({ name, tools, layout, installed, steps }) =>
  tools.map((tool) => ({
    name: `${name}-${tool}`,
    tool,
    layout: { services: ['web'], hasRoutesInFiles: false, hasHooks: false, ...layout },
    installed: { ...PLAIN_VERSION, ...installed },
    steps,
  })),
);
