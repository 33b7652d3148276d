// The step from state versions 1 and 3 to version 4. It renames the keys, groups them into parts, and fills in what was
// not always saved. Keys that version 4 lacks are left for the schema to drop.

import { asRecord, asRecordArray, getOwnValue, omitKeys, type UnknownRecord } from '../../util/shape.ts';
import { addDefaults, editJson, type JsonEdit } from './edit-json.ts';
import { withMetricRole } from './metric-role.ts';
import { renameKeys } from './rename-keys.ts';
import { RELEASE_NOTE_KEYS, ROLLOUT_KEYS, ROLLOUT_PARTS } from './version-1-keys.ts';

const asNumber = (value: unknown): number => (typeof value === 'number' ? value : 0);

const groupIntoParts = (fields: UnknownRecord): UnknownRecord => {
  const parts = Object.entries(ROLLOUT_PARTS).map(([part, names]) => [
    part,
    Object.fromEntries(Object.entries(fields).filter(([name]) => names.includes(name))),
  ]);
  return { ...omitKeys(fields, new Set(Object.values(ROLLOUT_PARTS).flat())), ...Object.fromEntries(parts) };
};

/** In these stages, commit bbafa646 returned traffic to stable before Helm had updated it. */
const REMOVED_STAGES: readonly unknown[] = ['yield-traffic', 'yield-route', 'yield-autoscaler'];

const withCurrentStageName = (rollout: UnknownRecord): UnknownRecord => {
  const stage = asRecord(rollout['stage']);
  const withName = (name: string): UnknownRecord => ({ ...rollout, stage: { ...stage, name } });
  if (REMOVED_STAGES.includes(stage['name'])) return withName('update-stable');
  // Until `verify-stable` was added, an incomplete release halted in `unclaim`.
  const isIncomplete = rollout['phase'] === 'halted' && asRecord(rollout['reason'])['code'] === 'release-incomplete';
  return isIncomplete && stage['name'] === 'unclaim' ? withName('verify-stable') : rollout;
};

/** Commit 8f64e29 did not save the digests of the analysed images, so those from the last poll are used. */
const withImageDigests = (rollout: UnknownRecord): UnknownRecord => {
  const { ready, imageIds, platforms } = asRecord(asRecord(rollout['observation'])['canary']);
  if (rollout['phase'] === 'preparing' || ready === 0 || !Array.isArray(imageIds) || imageIds.length === 0)
    return rollout;
  const imageDigests = { imageIds, ...(platforms !== undefined && { platforms }) };
  return editJson(rollout, [['analysis', addDefaults({ imageDigests })]]);
};

const STABLE_REQUIREMENTS_BY_ROUTER = {
  nginx: { controller: 'ingress-nginx', httpStatus: 503 },
  traefik: {
    controller: 'Traefik',
    httpStatus: 404,
    workaround: '`providers.kubernetesCRD.allowEmptyServices` is enabled',
  },
};

/** A missing requirement meant the router's default, and null meant that there is none. */
const withStableRequirement = (plan: UnknownRecord): UnknownRecord => {
  const { router } = asRecord(plan['target']);
  const routerDefault = typeof router === 'string' ? getOwnValue(STABLE_REQUIREMENTS_BY_ROUTER, router) : undefined;
  const withRequirement = ({ readyStableRequirement = routerDefault, ...capabilities }: UnknownRecord) =>
    readyStableRequirement == null ? capabilities : { ...capabilities, readyStableRequirement };
  return editJson(plan, [['capabilities', withRequirement]]);
};

/** A share without its durations was the ratio of the counts. Equal durations keep that ratio. */
const withShareDurations = (rollout: UnknownRecord): UnknownRecord => {
  const { counterIntervalMs } = asRecord(asRecord(rollout['plan'])['timings']);
  const withDurations = (metric: UnknownRecord): UnknownRecord => {
    const ms = asNumber(metric['shareScrapes']) * asNumber(counterIntervalMs);
    return { shareMs: { stable: ms, canary: ms }, ...metric };
  };
  return editJson(rollout, [['analysis.metrics', withDurations]]);
};

const subtractCounts = (total: unknown, part: unknown): UnknownRecord => {
  const subtract = (key: string): number => Math.max(0, asNumber(asRecord(total)[key]) - asNumber(asRecord(part)[key]));
  return { requests: subtract('requests'), failures: subtract('failures') };
};

/** Works out the totals at the start of each step from what the evidence has counted since. */
const withTotalsBeforeSteps = (metric: UnknownRecord): UnknownRecord => {
  const [tested, reference] = metric['versionUnderTest'] === 'stable' ? ['stable', 'canary'] : ['canary', 'stable'];
  const withTotals = (stream: UnknownRecord): UnknownRecord => {
    const total = asRecord(stream['total']);
    const totalsBeforeStep = asRecordArray(asRecord(stream['evidence'])['starts']).map((start) => ({
      step: start['startStep'],
      total: {
        [tested]: subtractCounts(total[tested], start['testedCounts']),
        [reference]: subtractCounts(total[reference], start['referenceCounts']),
      },
    }));
    return { totalsBeforeStep, ...stream };
  };
  return editJson(metric, [['streams', withTotals]]);
};

/** A counter that had fallen left requests uncounted. */
const withQuality = (metric: UnknownRecord): UnknownRecord => {
  const toQuality = (key: string): string => (metric[key] === true ? 'sample' : 'complete');
  return { ...metric, quality: { canary: toQuality('hasCounterDrop'), stable: toQuality('hasStableCounterDrop') } };
};

/** The questions now decide these doubts. Their texts stay among the rollout's warnings. */
const REMOVED_CONCERNS: readonly unknown[] = [
  'uncounted-errors',
  'low-share',
  'silent-pods',
  'unreliable-counters',
  'stable-degrades',
  'slower',
  'did-not-return',
];

const withoutRemovedConcerns = (analysis: UnknownRecord): UnknownRecord => {
  const { concerns } = analysis;
  if (!Array.isArray(concerns)) return analysis;
  return { ...analysis, concerns: concerns.filter((concern) => !REMOVED_CONCERNS.includes(asRecord(concern)['kind'])) };
};

const EVIDENCE_EDITS: readonly JsonEdit[] = [
  ['', ({ ceiling, ...evidence }) => ({ ...evidence, ceilingLogRatios: asRecord(ceiling)['subject'] })],
  ['starts', addDefaults({ riskDifference: { weight: 0, sum: 0 } })],
];
const upgradeEvidence = (evidence: UnknownRecord): UnknownRecord => editJson(evidence, EVIDENCE_EDITS);

/** The edits of a plan, which also fit the note on a Flagger Canary or Argo Rollout. */
const SHARED_PLAN_EDITS: readonly JsonEdit[] = [
  ['metrics', withMetricRole],
  ['metrics.replacement', withMetricRole],
  // Commit f5f15e8 did not analyse restarts, so they cannot fail a rollout that it planned.
  ['analysis', addDefaults({ podsMode: 'dry-run' })],
  [
    'analysis.calibrations.*.history',
    (history) => ({ latestRequestsPerSecond: history['requestsPerSecond'], ...history }),
  ],
];

const ROLLOUT_EDITS: readonly JsonEdit[] = [
  ['', groupIntoParts],
  ['', withCurrentStageName],
  ['', withImageDigests],
  ['', withShareDurations],
  ['plan', (plan) => editJson(plan, SHARED_PLAN_EDITS)],
  ['plan', withStableRequirement],
  ['plan', addDefaults({ fieldOwners: {} })],
  ['plan.target.wholeRelease', addDefaults({ fieldOwners: {} })],
  ['stage', addDefaults({ wasPolled: false })],
  ['record', addDefaults({ weightChanges: [], findings: [] })],
  ['analysis', withoutRemovedConcerns],
  ['analysis.metrics', withTotalsBeforeSteps],
  ['analysis.metrics', withQuality],
  ['analysis.metrics.degraded', addDefaults({ canary: 'degraded' })],
  ['analysis.metrics.traffic.countsByStep', addDefaults({ canaryPodMs: 0 })],
  ['analysis.metrics.latencyProfiles', addDefaults({ meanLatencyLogEvidence: {} })],
  ['analysis.metrics.podAges', addDefaults({ progressByPod: {} })],
  ['analysis.metrics.streams.evidence', upgradeEvidence],
  ['analysis.pods.evidence', upgradeEvidence],
  ['analysis.logs.evidence', upgradeEvidence],
  ['checks.load.requests.errors', upgradeEvidence],
  ['checks.load.requests.latency', upgradeEvidence],
  ['checks.load.requests.size', upgradeEvidence],
];

export const upgradeRolloutToVersion4 = (stored: UnknownRecord): UnknownRecord => ({
  ...editJson(asRecord(renameKeys(stored, ROLLOUT_KEYS)), ROLLOUT_EDITS),
  schemaVersion: 4,
});

export const upgradeNoteToVersion4 = (stored: UnknownRecord): UnknownRecord => ({
  ...editJson(asRecord(renameKeys(stored, RELEASE_NOTE_KEYS)), SHARED_PLAN_EDITS),
  schemaVersion: 4,
});
