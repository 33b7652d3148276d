import { createConfigFinding } from '../../src/base/findings/position.ts';
import type { JournalEntry } from '../../src/base/model/journal.ts';
import type { MetricState } from '../../src/base/model/metric.ts';
import type { RunOutcome } from '../../src/base/model/outcome.ts';
import type { Rollout } from '../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../src/base/model/traffic.ts';
import { updateRollout } from '../../src/base/model/update-rollout.ts';
import type { PodNote } from '../../src/base/ports/reporter.ts';
import { createStageState } from '../../src/core/rollout/machine/stage.ts';
import { FIRST_RELEASE_FIXTURES } from './first-release-fixtures.ts';
import {
  buildErrorStepMetric,
  buildLatencyStepMetric,
  buildStepRecord,
  buildTestObservation,
  buildTestPlan,
  buildTestRollout,
  toEpochMs,
} from './rollout.ts';

/** The input of a report: a running rollout or the outcome of a run, and the time at which the report is rendered. */
export interface ReportFixture {
  readonly situation: { readonly kind: 'running'; readonly rollout: Rollout } | RunOutcome;
  readonly now: number;
  readonly journal?: readonly JournalEntry[];
  readonly pods?: readonly PodNote[];
}

const buildRunningFixture = (rollout: Rollout, now = '10:04:39'): ReportFixture => ({
  situation: { kind: 'running', rollout },
  now: toEpochMs(now),
});
const buildFinishedFixture = (rollout: Rollout, extras: Partial<ReportFixture> = {}): ReportFixture => ({
  situation: { kind: 'finished', rollout },
  now: rollout.record.finishedAt ?? 0,
  ...extras,
});

const buildJournalEntry = (
  time: string,
  group: string,
  text: string,
  level: JournalEntry['level'] = 'info',
): JournalEntry => ({
  at: toEpochMs(time),
  group,
  level,
  text,
});

export const SAMPLE_JOURNAL: readonly JournalEntry[] = [
  buildJournalEntry('10:02:00', 'prepare', 'checked 24 rights, 9 planned writes and 2 metrics; all fine'),
  buildJournalEntry('10:02:01', 'prepare', 'created Service shop/checkout-canary'),
  buildJournalEntry('10:02:01', 'prepare', 'created Deployment shop/checkout-canary with 1 pod'),
  buildJournalEntry('10:02:10', 'step 1 of 5: 5%', 'weight 5% written to httproute/checkout'),
  buildJournalEntry('10:02:15', 'step 1 of 5: 5%', 'errors 0.08% · 0.09%, p99 212 ms · 208 ms', 'info'),
];

const failedErrorMetric = buildErrorStepMetric([31, 1204], [4, 4811], {
  verdict: 'failed',
  explanation:
    'canary 2.6% (31/1,204), stable 0.083% (4/4,811) since step 3. Evidence score over a million; rollback threshold 30',
});

const rolledBackTraffic = {
  desired: toTrafficSplit(0),
  verified: toTrafficSplit(0),
  verificationLevel: 'V1',
  firstTrafficAt: toEpochMs('10:02:10'),
  rollbackSentAt: toEpochMs('10:04:24') + 450,
  rollbackDoneAt: toEpochMs('10:04:25') + 20,
  rollbackRejections: 0,
} as const;

export const rolledBackRollout = buildTestRollout({
  phase: 'rolled-back',
  record: {
    steps: [
      buildStepRecord(500, '10:02:10'),
      buildStepRecord(1000, '10:03:12'),
      buildStepRecord(2000, '10:04:14', {
        endedAt: toEpochMs('10:04:24') + 420,
        heldMs: 10_400,
        verdict: 'failed',
        metrics: [failedErrorMetric, buildLatencyStepMetric(0.214, 0.209)],
      }),
    ],
    finishedAt: toEpochMs('10:04:58'),
  },
  traffic: rolledBackTraffic,
  reason: { code: 'metric-failed', text: `errors: ${failedErrorMetric.explanation}`, metric: 'errors' },
  observation: buildTestObservation(),
});

const failedLatencyMetric = buildLatencyStepMetric(0.812, 0.209, {
  verdict: 'failed',
  explanation: 'canary value 812 ms exceeds the threshold of 500 ms',
});

const promotedSteps = [
  buildStepRecord(500, '10:02:10'),
  buildStepRecord(1000, '10:03:12'),
  buildStepRecord(2000, '10:04:14', { observedShare: 1970 }),
  buildStepRecord(5000, '10:05:16', {
    metrics: [buildErrorStepMetric([5, 5000], [5, 5010]), buildLatencyStepMetric(0.211, 0.21)],
  }),
  buildStepRecord(8000, '10:06:18', {
    observedShare: null,
    metrics: [buildErrorStepMetric([6, 8000], [2, 2000]), buildLatencyStepMetric(0.21, null)],
  }),
];

export const promotedRollout = buildTestRollout({
  phase: 'promoted',
  record: { steps: promotedSteps, finishedAt: toEpochMs('10:08:12') },
  traffic: { ...rolledBackTraffic, rollbackSentAt: null, rollbackDoneAt: null },
  promotion: { committedAt: toEpochMs('10:07:30') },
  reason: { code: 'completed', text: 'The new version serves all traffic.', metric: null },
  observation: buildTestObservation(),
});

const subject = { namespace: 'shop', deployment: 'checkout', images: ['ghcr.io/acme/checkout:1.4.2'] };

const ROLE_YAML = `apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: canary-rollout
  namespace: shop
rules:
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [get, patch]
`;

const podNotes: readonly PodNote[] = [
  {
    pod: 'checkout-canary-7d9f6-abcde',
    state: 'CrashLoopBackOff, 4 restarts, last exit 1',
    logLines: [
      'starting checkout 1.4.2',
      '\u001b[31mpanic\u001b[0m: no such table: ```orders```',
      '<img src=x onerror=alert(1)>',
    ],
  },
];

/** A hold's deadline follows from the state of its metric. */
const buildAnalysisWithErrors = (changes: Partial<MetricState>): { metrics: MetricState[] } => ({
  metrics: buildTestRollout().analysis.metrics.map((metric) =>
    metric.name === 'errors' ? { ...metric, ...changes } : metric,
  ),
});

export const REPORT_FIXTURES: Readonly<Record<string, ReportFixture>> = {
  ...FIRST_RELEASE_FIXTURES,
  running: { ...buildRunningFixture(buildTestRollout()), journal: SAMPLE_JOURNAL },
  preparing: buildRunningFixture(
    buildTestRollout({
      phase: 'preparing',
      record: { steps: [] },
      step: -1,
      traffic: { ...buildTestRollout().traffic, verified: null, firstTrafficAt: null },
    }),
    '10:02:05',
  ),
  'held-no-data': buildRunningFixture(
    buildTestRollout({
      record: {
        steps: [
          buildStepRecord(500, '10:02:10'),
          buildStepRecord(1000, '10:03:12', {
            endedAt: null,
            heldMs: 12_000,
            verdict: 'running',
            observedShare: null,
            metrics: [
              buildErrorStepMetric([0, 0], [8, 9000], { verdict: 'pending' }),
              buildLatencyStepMetric(null, 0.208),
            ],
          }),
        ],
      },
      analysis: buildAnalysisWithErrors({ noDataSince: toEpochMs('10:03:25') }),
      control: {
        waits: [{ kind: 'no-data', metric: 'errors', since: toEpochMs('10:03:25'), why: 'no data from the canary' }],
      },
    }),
    '10:03:40',
  ),
  'held-too-few-requests': buildRunningFixture(
    buildTestRollout({
      record: {
        steps: [
          buildStepRecord(500, '10:02:10', {
            endedAt: null,
            verdict: 'running',
            metrics: [buildErrorStepMetric([0, 7], [0, 150], { verdict: 'pending' }), buildLatencyStepMetric(0.2, 0.2)],
          }),
        ],
      },
      stage: {
        ...createStageState('bake', toEpochMs('10:02:11')),
        heldMs: 60_000,
        countedUntil: toEpochMs('10:03:11'),
      },
      analysis: buildAnalysisWithErrors({ verdict: { kind: 'pending', evidenceScore: null, explanation: '' } }),
      control: {
        waits: [
          {
            kind: 'evidence',
            metric: 'errors',
            why: 'errors: the canary had 7 of the 20 requests that a step needs',
          },
        ],
      },
    }),
    '10:03:40',
  ),
  'rolling-back': buildRunningFixture(
    updateRollout(rolledBackRollout, {
      phase: 'rolling-back',
      record: { finishedAt: null },
      traffic: { ...rolledBackTraffic, verified: null, rollbackDoneAt: null },
    }),
    '10:04:24',
  ),
  'rolled-back-counted': buildFinishedFixture(rolledBackRollout, { journal: SAMPLE_JOURNAL }),
  'rolled-back-measured': buildFinishedFixture(
    updateRollout(rolledBackRollout, {
      plan: buildTestPlan({ metrics: buildTestPlan().metrics.slice(1) }),
      analysis: { metrics: rolledBackRollout.analysis.metrics.slice(1) },
      record: {
        steps: [
          buildStepRecord(500, '10:02:10', {
            endedAt: toEpochMs('10:02:40'),
            heldMs: 29_000,
            verdict: 'failed',
            metrics: [failedLatencyMetric],
          }),
        ],
      },
      reason: { code: 'metric-failed', text: `p99: ${failedLatencyMetric.explanation}`, metric: 'p99' },
    }),
  ),
  'canary-never-ready': buildFinishedFixture(
    updateRollout(rolledBackRollout, {
      record: { steps: [], finishedAt: toEpochMs('10:07:10') },
      step: -1,
      traffic: { ...rolledBackTraffic, firstTrafficAt: null, rollbackSentAt: null, rollbackDoneAt: null },
      reason: {
        code: 'canary-not-ready',
        text: 'The canary did not become ready within 5m: CrashLoopBackOff on 1 of 1 pods',
        metric: null,
      },
    }),
    { pods: podNotes },
  ),
  promoted: buildFinishedFixture(promotedRollout, { journal: SAMPLE_JOURNAL }),
  'promoted-with-warnings': buildFinishedFixture(
    updateRollout(promotedRollout, {
      record: {
        warnings: [
          'interval 5s is below 10s: few metrics are sampled that often',
          'httproute/checkout has no `timeouts`',
        ],
      },
    }),
  ),
  'halted-promoting': buildFinishedFixture(
    updateRollout(promotedRollout, {
      phase: 'halted',
      control: { phaseOnReopen: 'promoting' },
      reason: {
        code: 'promote-failed',
        text: 'stable could not become ready: `ImagePullBackOff` on 1 of 3 pods',
        metric: null,
      },
      traffic: {
        desired: toTrafficSplit(10_000),
        verified: toTrafficSplit(10_000),
      },
      observation: buildTestObservation({
        stable: {
          ...buildTestObservation().stable,
          ready: 2,
          replicas: 3,
          rolledOut: false,
          templateHash: 'new',
          problem: 'ImagePullBackOff on 1 of 3 pods',
        } as never,
        canary: { ...buildTestObservation().stable, uid: 'u2' } as never,
      }),
    }),
  ),
  'aborted-by-cancel': buildFinishedFixture(
    updateRollout(rolledBackRollout, {
      record: {
        steps: rolledBackRollout.record.steps.map((step, index) =>
          index === 2 ? { ...step, verdict: 'aborted', metrics: promotedSteps[2]?.metrics ?? [] } : step,
        ),
      },
      reason: { code: 'cancelled', text: 'The workflow run was cancelled.', metric: null },
    }),
  ),
  'rejected-by-config': {
    now: toEpochMs('10:02:00'),
    situation: {
      kind: 'rejected',
      reason: { code: 'invalid-config', text: '3 mistakes in the configuration', metric: null },
      subject,
      findings: [
        createConfigFinding(
          'invalid-steps',
          { file: 'weights', line: null, column: null, path: '' },
          '`10, 5`: weights must rise; did you mean `5, 10`?',
        ),
        createConfigFinding(
          'invalid-metric',
          { file: '.github/canary.yml', line: 14, column: 9, path: 'metrics[1]' },
          'unknown key `max-incerase`; did you mean `max-increase`?',
        ),
        createConfigFinding(
          'invalid-metric',
          { file: '.github/canary.yml', line: 15, column: 12, path: 'metrics[1].query' },
          'unknown placeholder `{{pod}}`; known: `{{pods}}`, `{{namespace}}`',
        ),
      ],
    },
  },
  'rejected-by-findings': {
    now: toEpochMs('10:02:00'),
    situation: {
      kind: 'rejected',
      reason: {
        code: 'forbidden',
        text: 'A right is missing in the cluster: `patch` `httproutes` in `shop`',
        metric: null,
      },
      subject,
      findings: [
        {
          rule: 'stable-not-ready',
          severity: 'warning',
          code: 'stable-not-healthy',
          message: 'stable has one replica only',
          where: 'Deployment shop/checkout',
          advice: 'two or more survive a node',
        },
        {
          rule: 'rbac-missing',
          severity: 'error',
          code: 'forbidden',
          message: 'may not `patch` `httproutes.gateway.networking.k8s.io` in `shop`; this Role allows it:',
          where: 'HTTPRoute shop/checkout',
          advice: null,
          snippet: { language: 'yaml', text: ROLE_YAML.trim() },
        },
      ],
    },
  },
  'lock-held': {
    now: toEpochMs('10:02:00'),
    situation: {
      kind: 'rejected',
      reason: { code: 'lock-held', text: 'another rollout has held the lock since 10:01 UTC (run 811)', metric: null },
      findings: [],
      subject,
    },
  },
  unchanged: {
    now: toEpochMs('10:02:00'),
    situation: {
      kind: 'unchanged',
      findings: [],
      reason: {
        code: 'already-running',
        text: 'stable already runs `ghcr.io/acme/checkout:1.4.2` and is ready',
        metric: null,
      },
      subject,
    },
  },
  planned: {
    now: toEpochMs('10:02:00'),
    situation: {
      kind: 'planned',
      reason: { code: 'planned', text: 'The plan was made and nothing was written.', metric: null },
      details: {
        plan: buildTestPlan(),
        findings: [
          {
            rule: 'route-delegates',
            severity: 'warning',
            code: 'route-unsupported',
            message: 'the route has no `timeouts`',
            where: 'HTTPRoute shop/checkout',
            advice: null,
          },
        ],
        minDurationMs: 372_000,
        writtenObjects: [
          { object: 'Service shop/checkout-canary', action: 'create', writtenPaths: [] },
          {
            object: 'HTTPRoute shop/checkout',
            action: 'patch',
            writtenPaths: ['/spec/rules/0/backendRefs', '/metadata/annotations'],
          },
        ],
        rbacRoleYaml: ROLE_YAML,
        watchdogRbacYaml: null,
        peakResources: { podCount: 20, cpu: 5, memory: 2 ** 32 },
        forecast: null,
      },
    },
  },
};

/** Builds a report fixture in which every untrusted text, such as a name or a log line, is `hostileText`. */
export const buildHostileTextFixture = (hostileText: string): ReportFixture => {
  const plan = buildTestPlan();
  const target = {
    ...plan.target,
    namespace: hostileText,
    deployment: hostileText,
    canaryDeployment: hostileText,
    canaryService: hostileText,
    router: hostileText,
    routes: plan.target.routes.map((route) => ({ ...route, kind: hostileText, name: hostileText })),
    images: [{ container: hostileText, image: hostileText }],
  };
  const metrics = plan.metrics.map((metric) =>
    metric.kind === 'counted'
      ? { ...metric, name: `${hostileText}1`, requests: hostileText, failures: hostileText }
      : { ...metric, name: `${hostileText}2`, query: hostileText, unit: hostileText },
  );
  const step = buildStepRecord(500, '10:02:10', {
    verdict: 'failed',
    metrics: [
      buildErrorStepMetric([3, 10], [1, 20], { name: `${hostileText}1`, verdict: 'failed', explanation: hostileText }),
      buildLatencyStepMetric(1.5, 1, { name: `${hostileText}2`, unit: hostileText, explanation: hostileText }),
    ],
  });
  const rollout = buildTestRollout({
    phase: 'halted',
    plan: buildTestPlan({
      target,
      metrics,
      fromImages: [{ container: hostileText, image: `${hostileText}0` }],
      run: { ...plan.run, id: hostileText, url: hostileText },
    }),
    record: { steps: [step], warnings: [hostileText], finishedAt: toEpochMs('10:05:00') },
    reason: { code: 'promote-failed', text: hostileText, metric: null },
    observation: buildTestObservation({
      stable: { ...buildTestObservation().stable, imageIds: [hostileText], problem: hostileText } as never,
    }),
  });
  return buildFinishedFixture(rollout, {
    journal: [{ at: toEpochMs('10:02:00'), group: hostileText, level: 'error', text: hostileText }],
    pods: [{ pod: hostileText, state: hostileText, logLines: [hostileText, hostileText] }],
  });
};
