// The keys under which released versions store the model's fields, where they differ from the fields' names. A stored
// key never changes: to rename a field, add it here. test/unit/base/stored/ pins the keys of every stored format.
import type { RecordedCommand } from '../model/command.ts';
import type { ReleaseNote } from '../model/controller-note.ts';
import type { DispersionSums, Evidence } from '../model/evidence.ts';
import type { MetricState } from '../model/metric.ts';
import type { MetricSpec } from '../model/metric-spec.ts';
import type { VersionStatus } from '../model/observation.ts';
import type { Plan, PlannedAnalysis, Timings } from '../model/plan.ts';
import type { PodFailureCounts } from '../model/pods-state.ts';
import type { Doubt } from '../model/recheck.ts';
import type { Rollout } from '../model/rollout.ts';
import type { Target } from '../model/target.ts';
import type { Traffic } from '../model/traffic.ts';
import type { PlannedWholeRelease } from '../model/whole-release.ts';
import type { StoredKeys } from './translate-keys.ts';

const WHOLE_RELEASE: StoredKeys<PlannedWholeRelease> = {
  undoneDigest: 'undoes',
  haltMessage: 'unrestored',
  staleRollbackRecords: 'earlierRecords',
  configCopies: 'copies',
  migrations: { idempotencyKey: 'mark', ttlSeconds: 'ttl' },
  leavesTasksToLead: 'followsLead',
  autoscaledWorkloads: 'autoscaled',
  extendedObjects: 'extensions',
  imagePins: 'pins',
  helm: {
    installedRevision: 'installed',
    keptObjects: 'kept',
    undoneDigest: 'undoes',
    runsLast: 'ownsRoute',
    generatesValues: 'hasGenerated',
    hasHookWithData: 'guardsHooks',
  },
};

const TARGET: StoredKeys<Target> = {
  groupDeployments: 'group',
  routerObjects: 'made',
  mirrorsRequests: 'mirrors',
  preview: {
    headerRouting: 'cohort',
    selectsRealUsers: 'match',
    publicAddress: 'address',
    pod: ['own', { labelOverrides: 'relabel' }],
  },
  labelOverrides: 'relabel',
  allPodsSelector: 'arms',
  manifestHash: 'manifest',
  copiedResources: ['companions', { manifest: 'body' }],
  autoscaler: { pinnedFields: ['fields', { originalValue: 'was', pinnedValue: 'held', earlierValues: 'earlier' }] },
  existingCanary: ['pair', { allPodsSelector: 'arms' }],
  subsets: { stableOnly: 'own', withoutStable: 'foreign' },
  revisions: ['succeeds', { workloadAdapter: 'workload', previousVersion: 'before', newVersion: 'released' }],
  wholeRelease: ['application', WHOLE_RELEASE],
};

const METRIC_SPEC: StoredKeys<MetricSpec> = {
  metricEndpoint: 'endpoint',
  provider: ['store', { apiRequestsPerPoll: 'requests' }],
  canarySelectors: 'canary',
  intervalMs: 'everyMs',
  thresholdsWithUnits: 'written',
  signals: {
    disabledChecks: 'off',
    busiestRoutes: 'routes',
    scrapeCounting: 'scrapes',
    baselineFailureRatios: 'baseline',
    directScrape: ['direct', { scrapeCounting: 'scrapes' }],
    probes: { intervalMs: 'everyMs' },
  },
};

const TIMINGS: StoredKeys<Timings> = {
  readyTimeoutMs: 'readyMs',
  noDataTimeoutMs: 'noDataMs',
  verifyTimeoutMs: 'verifyMs',
  gitOpsRevertWaitMs: 'standMs',
  counterIntervalMs: 'counterMs',
  queryIntervalMs: 'sampleMs',
  finalHoldMs: 'returnMs',
  pollIntervalMs: 'observeMs',
};

const PLANNED_ANALYSIS: StoredKeys<PlannedAnalysis> = {
  carriesRequestsOver: 'carriesOver',
  podsMode: 'pods',
  calibrations: [
    'metrics',
    {
      '*': {
        learnsDispersion: 'learns',
        dispersion: 'phi',
        latencyBounds: 'bounds',
        evidenceWeight: 'part',
        history: { durationMs: 'ms' },
        traffic: { durationMs: 'ms' },
      },
    },
  ],
};

/** The part of a plan that the annotation on a Flagger Canary or Argo Rollout has too. */
const SHARED_PLAN = {
  run: { recordsDeployment: 'isRecorded' },
  configChanges: { listed: { location: 'source' }, omittedCount: 'omitted' },
  metrics: METRIC_SPEC,
  timings: TIMINGS,
  analysis: ['judgement', PLANNED_ANALYSIS],
  policy: 'conduct',
  directScrape: ['ahead', { explanation: 'how' }],
} as const satisfies StoredKeys<Plan>;

const PLAN: StoredKeys<Plan> = {
  ...SHARED_PLAN,
  target: TARGET,
  capabilities: [
    'abilities',
    {
      splitUnit: 'unit',
      weightGranularity: 'granularity',
      verificationLevel: 'rung',
      allowsZeroWeight: 'zeroWeightEntry',
      supportsAllTraffic: 'allTraffic',
      readyStableRequirement: ['needsReadyStable', { httpStatus: 'status', workaround: 'unless' }],
      supportsHeader: 'header',
      supportsCookie: 'cookie',
      supportsMirror: 'mirror',
    },
  ],
  steps: { configuredWeight: 'asked', needsApproval: 'approval', isForMatchedUsers: 'match' },
  stableTemplateHash: 'stableTemplate',
  lockedObjectUids: 'uids',
  originalRoutes: 'original',
  serviceProfile: 'profile',
  bypassingObjects: 'beside',
  smokeTests: ['smoke', { expectedStatus: 'status', expectedBodyText: 'body', timeoutMs: 'withinMs' }],
  load: {
    requests: {
      requestsPerSecond: 'rate',
      expectedStatus: 'status',
      timeoutMs: 'withinMs',
      minResponseBytes: 'minSize',
    },
    minRounds: 'rounds',
  },
  workflows: { timeoutMs: 'withinMs', trigger: 'at' },
};

const EVIDENCE: StoredKeys<Evidence> = {
  starts: {
    startStep: 'step',
    logRatios: 'logs',
    testedCounts: 'subject',
    referenceCounts: 'reference',
    riskDifference: 'difference',
  },
  floorLogRatios: 'floor',
  upperBoundLogRatios: 'safe',
};
const DISPERSION_SUMS: StoredKeys<DispersionSums> = { squaredDeviation: 'deviation', expectedDeviation: 'expected' };
const DOUBT: StoredKeys<Doubt> = {
  countKind: 'countName',
  countPerEvent: 'eventSize',
  degradedLevel: 'degraded',
  healthyLevel: 'healthy',
};

const METRIC_STATE: StoredKeys<MetricState> = {
  nextQueryAt: 'nextAt',
  streams: {
    latencyBound: 'bound',
    evidence: EVIDENCE,
    overdispersion: [
      'clumps',
      {
        dispersion: 'phi',
        testedFailures: 'failures',
        testedBursts: 'bursts',
        groupings: ['views', { sums: ['split', DISPERSION_SUMS], windowIndex: 'block', currentWindow: 'open' }],
      },
    ],
  },
  suspectedResets: 'doubts',
  versionUnderTest: 'subject',
  dryRunFailure: 'wouldHave',
  pendingShare: 'unshared',
  idleScrapes: 'quietScrapes',
  bucketsReadUntil: 'toldUntil',
  lastValues: 'value',
  measurementsInStep: 'measurements',
  failedInStep: 'failed',
  failedInRollout: 'failedInAll',
  noDataReason: 'noDataWhy',
  verdict: { evidenceScore: 'odds', recheckCause: ['doubt', DOUBT] },
  listedRoutes: 'routes',
  hasCounterDrop: 'isPartial',
  lacksHistoryBetweenJobs: 'isGapLost',
  hasOverSubtracted: 'hasSubtractedUsers',
  lacksLatencyBound: 'hasOtherBuckets',
  directScrapeSums: 'countedAhead',
  uncountedErrors: ['uncounted', { stable: { countedFailures: 'counted' }, canary: { countedFailures: 'counted' } }],
  responsesByStep: ['responses', { stepIndex: 'step', expectedRequests: 'due' }],
  traffic: { countedUntil: 'until', countsByStep: 'steps', silence: { expectedRequests: 'due' } },
  podAges: ['warmUp', { readyPods: 'pods', progressByPod: 'byPod' }],
  latencyProfiles: [
    'latency',
    {
      decayedCounts: 'recent',
      updatedAt: 'at',
      allCounts: 'started',
      settledCounts: 'warm',
      meanLatencyLogEvidence: 'meanLogOdds',
    },
  ],
  restartFingerprints: 'lives',
};

const VERSION_STATUS: StoredKeys<VersionStatus> = {
  readyEndpoints: 'endpoints',
  templateHash: 'template',
  hasNewVersion: 'isReleased',
  restartFreeHash: 'version',
  imageIdAliases: 'aliases',
  startFailure: 'failure',
  restartFingerprints: 'lives',
};

const POD_FAILURES: StoredKeys<PodFailureCounts> = {
  pods: {
    containerRestarts: 'restarts',
    readinessChangedAt: 'changed',
    restartsSinceReady: 'restarted',
    isCountedUnready: 'isDown',
  },
  readinessFailures: 'unready',
  lastTerminationReason: 'end',
};

const OOM_KILLS = { memoryLimit: 'limit' };
const POD_HEALTH = { terminationReasons: 'ends', oomKills: OOM_KILLS };
const LOG_COUNTS = { stable: { coveredPodMs: 'podMs' }, canary: { coveredPodMs: 'podMs' } };
const TRAFFIC: StoredKeys<Traffic> = { headerRouting: 'cohort', cookieGeneration: 'stickyRound' };

const COMMAND: StoredKeys<RecordedCommand> = {
  sender: 'by',
  annotationValue: 'raw',
  rejection: 'refused',
  isAcknowledged: 'acknowledged',
};

type FlatRollout = Rollout &
  Rollout['analysis'] &
  Rollout['checks'] &
  Rollout['control'] &
  Rollout['promotion'] &
  Rollout['record'] &
  Rollout['effects'];

/** The state of a rollout, in its ConfigMap. The fields of most of its parts are stored at the top level. */
export const ROLLOUT_KEYS: StoredKeys<FlatRollout> = {
  plan: PLAN,
  stage: { wasPolled: 'isSeen', writeRetries: 'attempts', problem: 'trouble', problemCode: 'troubleCode' },
  traffic: {
    desired: ['wanted', TRAFFIC],
    verified: TRAFFIC,
    verificationLevel: 'rung',
    firstTrafficAt: 'firstAt',
    rollbackSentAt: 'wayBackSentAt',
    rollbackDoneAt: 'wayBackDoneAt',
    rollbackRejections: 'wayBackRefusals',
  },
  observation: {
    polledAt: 'at',
    desiredTraffic: ['asked', TRAFFIC],
    observedTraffic: ['traffic', TRAFFIC],
    routeChangedBy: 'changedBy',
    hasDesiredTraffic: 'asWanted',
    verification: { level: 'rung', areWeightsApplied: 'taken' },
    isRouteRestored: 'restored',
    stable: VERSION_STATUS,
    canary: VERSION_STATUS,
    podHealth: ['health', { stable: POD_HEALTH, canary: POD_HEALTH }],
  },
  wholeRelease: ['application', { startTimes: 'started', finishedTasks: 'done' }],

  metrics: METRIC_STATE,
  stepExtensionMs: 'suspectedMs',
  stepExtensionCountedUntil: 'suspectedUntil',
  rechecks: { doubt: DOUBT, rollbackReason: 'reason', startedAt: 'since' },
  serviceProfile: 'profile',
  hasWarnedOfCounterDrop: 'countersFell',
  imageDigests: 'analysed',
  unanalysedPeriods: 'unwatched',
  bypassedRequests: 'outside',
  pods: {
    needsRead: 'isDue',
    stable: POD_FAILURES,
    canary: POD_FAILURES,
    evidence: EVIDENCE,
    oomKills: { stable: OOM_KILLS, canary: OOM_KILLS },
  },
  logs: {
    readCount: 'reads',
    readFailure: 'noData',
    step: LOG_COUNTS,
    totalCounts: ['total', LOG_COUNTS],
    evidence: EVIDENCE,
    evidenceRoseAt: 'risenAt',
    dryRunFailure: 'wouldHave',
  },

  smokeTestResult: 'smoked',
  workflows: { requestedAt: 'askedAt', nextPollAt: 'nextAt' },
  load: {
    requests: { errors: EVIDENCE, latency: EVIDENCE, size: EVIDENCE, stableLatencies: 'times', stableSizes: 'sizes' },
    analysedRounds: 'rounds',
    holdUntilRound: 'suspectUntil',
    problem: 'trouble',
  },

  commands: ['asked', COMMAND],
  isUntilReached: 'untilReached',
  phaseOnReopen: 'reopensAs',
  keptCanary: 'held',
  isSampleOnly: 'checks',
  pausedBetweenJobsMs: 'leftMs',

  isUndoing: 'undoes',
  haltReason: 'haltedBy',

  notifierState: 'memos',

  pending: 'open',
  nextId: 'nextEffect',
  polledAt: 'lookedAt',
  autoscalerResizeAt: 'resizeAt',
  wasRouteRestoredTwice: 'restoredAgain',
};

/** The annotation that records a release on a Flagger Canary or Argo Rollout. */
export const RELEASE_NOTE_KEYS: StoredKeys<ReleaseNote> = {
  ...SHARED_PLAN,
  revision: { annotationValue: 'mark', initialStatus: 'baseline', wasAlreadyApplied: 'wasThere' },
  lastWatchedAt: 'leftAt',
  abortReason: 'stop',
  reportedFingerprint: 'told',
  failedReports: 'tries',
  notifierState: 'memos',
  commands: ['asked', COMMAND],
};
