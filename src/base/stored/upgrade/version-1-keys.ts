// The keys that versions 1.0.0 to 1.2.0 and their predecessors stored, each with its name in state version 4. These
// tables are frozen, and do not import the model. A later change of the model is a further step in `state.ts`.
import type { KeyTable } from './rename-keys.ts';

const WHOLE_RELEASE: KeyTable = {
  undoes: 'undoneDigest',
  unrestored: 'haltMessage',
  earlierRecords: 'staleRollbackRecords',
  copies: 'configCopies',
  migrations: { mark: 'idempotencyKey', ttl: 'ttlSeconds' },
  followsLead: 'leavesTasksToLead',
  autoscaled: 'autoscaledWorkloads',
  extensions: 'extendedObjects',
  pins: 'imagePins',
  helm: {
    installed: 'installedRevision',
    kept: 'keptObjects',
    undoes: 'undoneDigest',
    ownsRoute: 'runsLast',
    hasGenerated: 'generatesValues',
    guardsHooks: 'hasHookWithData',
  },
};

const TARGET: KeyTable = {
  group: 'groupDeployments',
  made: 'routerObjects',
  mirrors: 'mirrorsRequests',
  preview: {
    cohort: 'headerRouting',
    match: 'selectsRealUsers',
    address: 'publicAddress',
    own: ['pod', { relabel: 'labelOverrides' }],
  },
  relabel: 'labelOverrides',
  arms: 'allPodsSelector',
  manifest: 'manifestHash',
  companions: ['copiedResources', { body: 'manifest' }],
  autoscaler: { fields: ['pinnedFields', { was: 'originalValue', held: 'pinnedValue', earlier: 'earlierValues' }] },
  pair: ['existingCanary', { arms: 'allPodsSelector' }],
  subsets: { own: 'stableOnly', foreign: 'withoutStable' },
  succeeds: ['revisions', { workload: 'workloadAdapter', before: 'previousVersion', released: 'newVersion' }],
  application: ['wholeRelease', WHOLE_RELEASE],
};

const METRIC_SPEC: KeyTable = {
  endpoint: 'metricEndpoint',
  store: ['provider', { requests: 'apiRequestsPerPoll' }],
  canary: 'canarySelectors',
  everyMs: 'intervalMs',
  written: 'thresholdsWithUnits',
  signals: {
    off: 'disabledChecks',
    routes: 'busiestRoutes',
    scrapes: 'scrapeCounting',
    baseline: 'baselineFailureRatios',
    direct: ['directScrape', { scrapes: 'scrapeCounting' }],
    probes: { everyMs: 'intervalMs' },
  },
};

const TIMINGS: KeyTable = {
  readyMs: 'readyTimeoutMs',
  noDataMs: 'noDataTimeoutMs',
  verifyMs: 'verifyTimeoutMs',
  standMs: 'gitOpsRevertWaitMs',
  counterMs: 'counterIntervalMs',
  sampleMs: 'queryIntervalMs',
  returnMs: 'finalHoldMs',
  observeMs: 'pollIntervalMs',
};

const PLANNED_ANALYSIS: KeyTable = {
  carriesOver: 'carriesRequestsOver',
  pods: 'podsMode',
  metrics: [
    'calibrations',
    {
      '*': {
        learns: 'learnsDispersion',
        phi: 'dispersion',
        bounds: 'latencyBounds',
        part: 'evidenceWeight',
        history: { ms: 'durationMs' },
        traffic: { ms: 'durationMs' },
      },
    },
  ],
};

/** The part of a plan that the annotation on a Flagger Canary or Argo Rollout has too. */
const SHARED_PLAN: KeyTable = {
  run: { isRecorded: 'recordsDeployment' },
  configChanges: { listed: { source: 'location' }, omitted: 'omittedCount' },
  metrics: METRIC_SPEC,
  timings: TIMINGS,
  judgement: ['analysis', PLANNED_ANALYSIS],
  conduct: 'policy',
  ahead: ['directScrape', { how: 'explanation' }],
};

const PLAN: KeyTable = {
  ...SHARED_PLAN,
  target: TARGET,
  abilities: [
    'capabilities',
    {
      unit: 'splitUnit',
      granularity: 'weightGranularity',
      rung: 'verificationLevel',
      zeroWeightEntry: 'allowsZeroWeight',
      allTraffic: 'supportsAllTraffic',
      needsReadyStable: ['readyStableRequirement', { status: 'httpStatus', unless: 'workaround' }],
      header: 'supportsHeader',
      cookie: 'supportsCookie',
      mirror: 'supportsMirror',
    },
  ],
  steps: { asked: 'configuredWeight', approval: 'needsApproval', match: 'isForMatchedUsers' },
  stableTemplate: 'stableTemplateHash',
  uids: 'lockedObjectUids',
  original: 'originalRoutes',
  profile: 'serviceProfile',
  beside: 'bypassingObjects',
  smoke: ['smokeTests', { status: 'expectedStatus', body: 'expectedBodyText', withinMs: 'timeoutMs' }],
  load: {
    requests: {
      rate: 'requestsPerSecond',
      status: 'expectedStatus',
      withinMs: 'timeoutMs',
      minSize: 'minResponseBytes',
    },
    rounds: 'minRounds',
  },
  workflows: { withinMs: 'timeoutMs', at: 'trigger' },
};

const EVIDENCE: KeyTable = {
  starts: {
    step: 'startStep',
    logs: 'logRatios',
    subject: 'testedCounts',
    reference: 'referenceCounts',
    difference: 'riskDifference',
  },
  floor: 'floorLogRatios',
  safe: 'upperBoundLogRatios',
};
const DISPERSION_SUMS: KeyTable = { deviation: 'squaredDeviation', expected: 'expectedDeviation' };
const DOUBT: KeyTable = {
  countName: 'countKind',
  eventSize: 'countPerEvent',
  degraded: 'degradedLevel',
  healthy: 'healthyLevel',
};

const METRIC_STATE: KeyTable = {
  nextAt: 'nextQueryAt',
  streams: {
    bound: 'latencyBound',
    evidence: EVIDENCE,
    clumps: [
      'overdispersion',
      {
        phi: 'dispersion',
        failures: 'testedFailures',
        bursts: 'testedBursts',
        views: ['groupings', { split: ['sums', DISPERSION_SUMS], block: 'windowIndex', open: 'currentWindow' }],
      },
    ],
  },
  doubts: 'suspectedResets',
  subject: 'versionUnderTest',
  wouldHave: 'dryRunFailure',
  unshared: 'pendingShare',
  quietScrapes: 'idleScrapes',
  toldUntil: 'bucketsReadUntil',
  value: 'lastValues',
  measurements: 'measurementsInStep',
  failed: 'failedInStep',
  failedInAll: 'failedInRollout',
  noDataWhy: 'noDataReason',
  verdict: { odds: 'evidenceScore', doubt: ['recheckCause', DOUBT] },
  routes: 'listedRoutes',
  isPartial: 'hasCounterDrop',
  isGapLost: 'lacksHistoryBetweenJobs',
  hasSubtractedUsers: 'hasOverSubtracted',
  hasOtherBuckets: 'lacksLatencyBound',
  countedAhead: 'directScrapeSums',
  uncounted: ['uncountedErrors', { stable: { counted: 'countedFailures' }, canary: { counted: 'countedFailures' } }],
  responses: ['responsesByStep', { step: 'stepIndex', due: 'expectedRequests' }],
  traffic: { until: 'countedUntil', steps: 'countsByStep', silence: { due: 'expectedRequests' } },
  warmUp: ['podAges', { pods: 'readyPods', byPod: 'progressByPod' }],
  latency: [
    'latencyProfiles',
    {
      recent: 'decayedCounts',
      at: 'updatedAt',
      started: 'allCounts',
      warm: 'settledCounts',
      meanLogOdds: 'meanLatencyLogEvidence',
    },
  ],
  lives: 'restartFingerprints',
};

const VERSION_STATUS: KeyTable = {
  endpoints: 'readyEndpoints',
  template: 'templateHash',
  isReleased: 'hasNewVersion',
  version: 'restartFreeHash',
  aliases: 'imageIdAliases',
  failure: 'startFailure',
  lives: 'restartFingerprints',
};

const POD_FAILURES: KeyTable = {
  pods: {
    restarts: 'containerRestarts',
    changed: 'readinessChangedAt',
    restarted: 'restartsSinceReady',
    isDown: 'isCountedUnready',
  },
  unready: 'readinessFailures',
  end: 'lastTerminationReason',
};

const OOM_KILLS = { limit: 'memoryLimit' };
const POD_HEALTH = { ends: 'terminationReasons', oomKills: OOM_KILLS };
const LOG_COUNTS = { stable: { podMs: 'coveredPodMs' }, canary: { podMs: 'coveredPodMs' } };
const TRAFFIC: KeyTable = { cohort: 'headerRouting', stickyRound: 'cookieGeneration' };

const COMMAND: KeyTable = {
  by: 'sender',
  raw: 'annotationValue',
  refused: 'rejection',
  acknowledged: 'isAcknowledged',
};

/** The state of a rollout. The fields of the parts in `ROLLOUT_PARTS` are at its top level. */
export const ROLLOUT_KEYS: KeyTable = {
  plan: PLAN,
  stage: { isSeen: 'wasPolled', attempts: 'writeRetries', trouble: 'problem', troubleCode: 'problemCode' },
  traffic: {
    wanted: ['desired', TRAFFIC],
    verified: TRAFFIC,
    rung: 'verificationLevel',
    firstAt: 'firstTrafficAt',
    wayBackSentAt: 'rollbackSentAt',
    wayBackDoneAt: 'rollbackDoneAt',
    wayBackRefusals: 'rollbackRejections',
  },
  observation: {
    at: 'polledAt',
    asked: ['desiredTraffic', TRAFFIC],
    traffic: ['observedTraffic', TRAFFIC],
    changedBy: 'routeChangedBy',
    asWanted: 'hasDesiredTraffic',
    verification: { rung: 'level', taken: 'areWeightsApplied' },
    restored: 'isRouteRestored',
    stable: VERSION_STATUS,
    canary: VERSION_STATUS,
    health: ['podHealth', { stable: POD_HEALTH, canary: POD_HEALTH }],
  },
  application: ['wholeRelease', { started: 'startTimes', done: 'finishedTasks' }],

  metrics: METRIC_STATE,
  suspectedMs: 'stepExtensionMs',
  suspectedUntil: 'stepExtensionCountedUntil',
  rechecks: { doubt: DOUBT, reason: 'rollbackReason', since: 'startedAt' },
  profile: 'serviceProfile',
  countersFell: 'hasWarnedOfCounterDrop',
  analysed: 'imageDigests',
  unwatched: 'unanalysedPeriods',
  outside: 'bypassedRequests',
  pods: {
    isDue: 'needsRead',
    stable: POD_FAILURES,
    canary: POD_FAILURES,
    evidence: EVIDENCE,
    oomKills: { stable: OOM_KILLS, canary: OOM_KILLS },
  },
  logs: {
    reads: 'readCount',
    noData: 'readFailure',
    step: LOG_COUNTS,
    total: ['totalCounts', LOG_COUNTS],
    evidence: EVIDENCE,
    risenAt: 'evidenceRoseAt',
    wouldHave: 'dryRunFailure',
  },

  smoked: 'smokeTestResult',
  workflows: { askedAt: 'requestedAt', nextAt: 'nextPollAt' },
  load: {
    requests: { errors: EVIDENCE, latency: EVIDENCE, size: EVIDENCE, times: 'stableLatencies', sizes: 'stableSizes' },
    rounds: 'analysedRounds',
    suspectUntil: 'holdUntilRound',
    trouble: 'problem',
  },

  asked: ['commands', COMMAND],
  untilReached: 'isUntilReached',
  reopensAs: 'phaseOnReopen',
  held: 'keptCanary',
  checks: 'isSampleOnly',
  leftMs: 'pausedBetweenJobsMs',

  undoes: 'isUndoing',
  haltedBy: 'haltReason',

  memos: 'notifierState',

  open: 'pending',
  nextEffect: 'nextId',
  lookedAt: 'polledAt',
  resizeAt: 'autoscalerResizeAt',
  restoredAgain: 'wasRouteRestoredTwice',
};

/** The top-level fields that version 4 groups into parts, by their names in version 4. */
export const ROLLOUT_PARTS: Readonly<Record<string, readonly string[]>> = {
  analysis: [
    'metrics',
    'stepExtensionMs',
    'stepExtensionCountedUntil',
    'rechecks',
    'disruptions',
    'serviceProfile',
    'concerns',
    'hasWarnedOfCounterDrop',
    'imageDigests',
    'unanalysedPeriods',
    'bypassedRequests',
    'pods',
    'logs',
    'newLogErrors',
  ],
  checks: ['smokeTestResult', 'workflows', 'load'],
  control: [
    'waits',
    'paused',
    'approval',
    'skipsSteps',
    'commands',
    'isUntilReached',
    'phaseOnReopen',
    'keptCanary',
    'isSampleOnly',
    'pausedBetweenJobsMs',
  ],
  promotion: ['hadAllTraffic', 'committedAt', 'isUndoing', 'haltReason', 'hasRecheckedStable'],
  record: [
    'steps',
    'weightChanges',
    'credentialFailure',
    'startedAt',
    'finishedAt',
    'warnings',
    'findings',
    'notifierState',
  ],
  effects: [
    'pending',
    'nextId',
    'polledAt',
    'autoscalerResizeAt',
    'wasRouteRestoredTwice',
    'revision',
    'savedRevision',
    'savedAt',
  ],
};

/** The annotation that records a release on a Flagger Canary or Argo Rollout. */
export const RELEASE_NOTE_KEYS: KeyTable = {
  ...SHARED_PLAN,
  revision: { mark: 'annotationValue', baseline: 'initialStatus', wasThere: 'wasAlreadyApplied' },
  leftAt: 'lastWatchedAt',
  stop: 'abortReason',
  told: 'reportedFingerprint',
  tries: 'failedReports',
  memos: 'notifierState',
  asked: ['commands', COMMAND],
};
