import { setTimeout as sleep } from 'node:timers/promises';
import { startMockGitHub } from '../../sandbox/github/index.ts';
import {
  failNotificationTargets,
  type MockNotificationTargets,
  NOTIFICATION_FAILURE_MODES,
  startMockNotificationTargets,
} from '../../sandbox/notification-targets.ts';
import { deleteCostlyObjects } from '../harness/abandon.ts';
import { type ActionInputs, type ActionRun, startAction } from '../harness/action.ts';
import { expectClusterRestored, expectNoLostRequestsSince, expectRunStatus, openCase } from '../harness/case.ts';
import { getArrayAtPath, getStringAtPath } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { APP_NAME, buildQuickReleaseInputs, withWatchedCase } from '../harness/scene.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import {
  DASHBOARD_FILES,
  type DashboardAnnotation,
  type EvaluatedDashboard,
  evaluateDashboard,
} from '../receivers/dashboard.ts';
import {
  fetchCollectorMetricLines,
  fetchJaegerSpans,
  OTLP_URL,
  sendWorkflowSpan,
  startCollectorAndJaeger,
  type WorkflowTraceIds,
} from '../receivers/telemetry.ts';

const GOOD_WORKFLOW: WorkflowTraceIds = { trace: '4bf92f3577b34da6a3ce929d0e0e4736', span: '00f067aa0ba902b7' };
const BAD_WORKFLOW: WorkflowTraceIds = { trace: '7ac1d90e22f84b15b6d03c58e1a94f20', span: '51c3e87d9a20b6f4' };
const BAD_VERSION = '1.5.0-bad20';

const listNotificationWarnings = ({ log }: ActionRun): readonly string[] => log.match(/Could not notify .*/g) ?? [];
const readRolloutTime = ({ result }: ActionRun, key: string): number =>
  Date.parse(getStringAtPath(result, 'rollout', key));

const expectTraceInJaeger = async (
  { claims, stack }: SuiteContext,
  { trace, span }: WorkflowTraceIds,
  run: ActionRun,
): Promise<void> => {
  const status = run.outputs['status'];
  await stack.processes.until('the trace to reach Jaeger', async () =>
    (await fetchJaegerSpans(trace)).some((candidate) => candidate.operationName === `verdict: ${status}`),
  );
  const spans = await fetchJaegerSpans(trace);
  const ids = [span, ...spans.map(({ spanID }) => spanID)];
  const root = spans.find(({ references }) => references[0]?.spanID === span);
  const isTree = spans.every(({ references }) => references.every(({ spanID }) => ids.includes(spanID)));
  const tookMs = readRolloutTime(run, 'finishedAt') - readRolloutTime(run, 'startedAt');
  claims.claim(
    `${status}: Jaeger has one span tree under the workflow's span, with the rollout's duration`,
    isTree && root?.duration === tookMs * 1000,
    `${spans.length} spans, ${tookMs} ms`,
  );
  const steps = spans.filter(({ operationName }) => operationName.startsWith('step '));
  const isError = root?.tags.some(({ key }) => key === 'error');
  const holds = steps.length > 0 && steps.every(({ logs }) => logs.length > 0) && isError === (status !== 'promoted');
  claims.claim(
    `${status}: each step span has events, and the root span is an error only after a rollback`,
    holds,
    steps.map((stepSpan) => stepSpan.operationName),
  );
};

const expectCollectorMetrics = async ({ claims }: SuiteContext, { outputs }: ActionRun): Promise<void> => {
  const lines = await fetchCollectorMetricLines();
  const weight = lines
    .find((line) => line.startsWith('canary_rollout_weight_percent{'))
    ?.split(' ')
    .at(-1);
  const names = [...new Set(lines.map((line) => line.split('{')[0]))];
  claims.claim(
    `${outputs['status']}: the OpenTelemetry Collector has all 7 metrics, with the final weight`,
    weight === outputs['final-weight'] && names.length === 7,
    { weight, names },
  );
};

const expectChatMessages = (
  { claims }: SuiteContext,
  { slack, teams }: MockNotificationTargets,
  runs: readonly ActionRun[],
): void => {
  const threads = [...slack.values(), ...teams.values()];
  const holds = threads.map(({ replies }) => replies.length).join() === '0,1,0,1';
  claims.claim('each release posts one message in Slack and in Teams, and only the rollback gets a reply', holds, {
    edits: threads.map(({ versions }) => versions.length - 1),
  });
  claims.claim(
    'the log has no "Could not notify" warning',
    runs.flatMap(listNotificationWarnings).length === 0,
    runs.flatMap(listNotificationWarnings),
  );
};

/** Checks the dashboard of a preset whose series the stack has. The good release ended with a step at 50%. */
const expectDashboardData = (
  { claims }: SuiteContext,
  { title, panels, annotations }: EvaluatedDashboard,
  goodRun: ActionRun,
): void => {
  const end = Date.parse(getStringAtPath(getArrayAtPath(goodRun.result, 'steps').at(-1), 'endedAt'));
  const sharePoints = panels[0]?.lines[1]?.points.filter(([ms]) => ms > end - 8_000 && ms < end) ?? [];
  const share = sharePoints.reduce((sum, [, value]) => sum + value, 0) / sharePoints.length;
  const failed = panels[2]?.lines.map(({ points }) => points.some(([, value]) => value > 0)).join();
  const hasDataInAllPanels = panels.every(({ lines }) => lines.every(({ points }) => points.length > 0));
  const regions = annotations.filter(({ timeEnd }) => timeEnd !== undefined).length;
  const holds = hasDataInAllPanels && Math.abs(share - 0.5) < 0.05 && failed === 'false,true' && regions === 2;
  claims.claim(
    `${title}: all panels have data, with a 50% canary share, only canary errors, and two annotation regions`,
    holds,
    {
      share,
      failed,
      regions,
    },
  );
};

const openCheckoutUnderLoad = (context: SuiteContext, namespace: string) => {
  const route = buildAppHttpRoute(namespace, APP_NAME, [{ backendRefs: [{ name: APP_NAME, port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: APP_NAME, version: '1.4.1' }),
    buildHttpService(namespace, APP_NAME),
    route,
  ];
  return openCase(context, { namespace, objects, rps: 200 });
};

const COMMITS = [
  { sha: 'f3a91c2b'.repeat(5), message: 'Remember the address of guests' },
  { sha: '7d4e5f60'.repeat(5), message: 'Keep carts in the new cache' },
] as const;

/** Sets up jobs that use every notification target, and every input that reports clusters to GitHub. */
const setUpNotifyingJobs = async (context: SuiteContext) => {
  const [mockReceivers, opened] = [await startMockNotificationTargets(), await openCheckoutUnderLoad(context, 'shop')];
  const github = await startMockGitHub({ commits: COMMITS });
  const baseInputs = {
    ...buildShortReleaseInputs(opened.shop, '', APP_NAME),
    ...mockReceivers.inputs,
    ...{
      'github-token': github.token,
      'cluster-name': 'eu',
      clusters: 'eu',
      environment: 'production',
      'deployment-record': 'true',
    },
    ...{ metrics: '- preset: http', weights: '10, 25, 50', interval: '15s' },
  };
  const runJob = (inputs: ActionInputs, workflow: WorkflowTraceIds, extraEnv: ActionInputs = {}): Promise<ActionRun> =>
    startAction({ ...baseInputs, ...inputs }, github.url, null, {
      OTEL_EXPORTER_OTLP_ENDPOINT: OTLP_URL,
      TRACEPARENT: `00-${workflow.trace}-${workflow.span}-01`,
      GITHUB_SHA: COMMITS[workflow === GOOD_WORKFLOW ? 0 : 1].sha,
      GITHUB_WORKSPACE: context.stack.folders.run,
      ...extraEnv,
    }).done;
  return {
    mockReceivers,
    opened,
    job: runJob,
    stop: () => Promise.all([mockReceivers.stop(), github.stop(), deleteCostlyObjects(context, 'shop')]),
  };
};

/** Runs a good release over two jobs with OTLP as Protobuf, then a bad release with OTLP as gzipped JSON. */
const runNotificationsCase = async (context: SuiteContext): Promise<void> => {
  await startCollectorAndJaeger(context);
  const { mockReceivers, opened, job, stop } = await setUpNotifyingJobs(context);
  const firstRun = await job({ image: buildImageRef(APP_NAME, '1.4.2'), until: '10' }, GOOD_WORKFLOW);
  await sleep(20_000); // A real runner takes time to start the next job, and a shorter pause would not count as a gap.
  const goodRun = await job({ command: 'resume' }, GOOD_WORKFLOW);
  await sendWorkflowSpan(GOOD_WORKFLOW, firstRun.startedAt);
  expectRunStatus(context, goodRun, 'promoted', 'completed', 0);
  await expectCollectorMetrics(context, goodRun);
  const jsonExporterEnv = {
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
    GITHUB_RUN_ID: '43',
  };
  const badRun = await job({ image: buildImageRef(APP_NAME, BAD_VERSION) }, BAD_WORKFLOW, jsonExporterEnv);
  expectRunStatus(context, badRun, 'rolled-back', 'metric-failed', 1);
  await expectCollectorMetrics(context, badRun);
  await sleep(3_000); // Leaves a margin to the right of the dashboard's last annotation region.
  const range = [firstRun.startedAt, Date.now()] as const;
  await opened.traffic.end();
  expectNoLostRequestsSince(context, opened, firstRun.startedAt, BAD_VERSION);
  expectChatMessages(context, mockReceivers, [firstRun, goodRun, badRun]);
  await expectTraceInJaeger(context, GOOD_WORKFLOW, goodRun);
  await expectTraceInJaeger(context, BAD_WORKFLOW, badRun);
  const loadDashboard = (name: string): Promise<EvaluatedDashboard> =>
    evaluateDashboard(name, range, mockReceivers.taken<DashboardAnnotation>('/grafana'));
  context.claims.note(
    'dashboards whose queries Prometheus accepts',
    (await Promise.all(DASHBOARD_FILES.map(loadDashboard))).length,
  );
  for (const name of ['http.json', 'traefik.json']) expectDashboardData(context, await loadDashboard(name), goodRun);
  expectRunStatus(context, await job({ command: 'status', page: 'site' }, BAD_WORKFLOW), 'accepted', 'listed', 0);
  await stop();
};

/** Notification targets get 5 s. The limit is twice that, because other processes may share the machine. */
const MAX_NOTIFICATION_DELAY_MS = 10_000;

const runFailingReceiversCase = (
  context: SuiteContext,
  failureMode: (typeof NOTIFICATION_FAILURE_MODES)[number],
): Promise<void> =>
  withWatchedCase(context, `receivers-${failureMode}`, async ({ opened }) => {
    const mockReceivers = await startMockNotificationTargets();
    await failNotificationTargets(mockReceivers, failureMode);
    const runJob = (version: string, inputs: ActionInputs): Promise<ActionRun> =>
      startAction(buildQuickReleaseInputs(opened, { version, inputs }), context.github.url, null, {
        OTEL_EXPORTER_OTLP_ENDPOINT: `${mockReceivers.url}/otlp`,
      }).done;
    const badRun = await runJob('2.0-bad', { ...mockReceivers.inputs, interval: '30s' });
    const goodRun = await runJob('2.0', mockReceivers.inputs);
    await mockReceivers.stop();
    expectRunStatus(context, badRun, 'rolled-back', 'metric-failed', 1);
    expectRunStatus(context, goodRun, 'promoted', 'completed', 0);
    expectNoLostRequestsSince(context, opened, badRun.startedAt, '2.0-bad');
    const ends = [badRun, goodRun].map((run) => ({
      warnings: listNotificationWarnings(run).length,
      afterMs: run.endedAt - readRolloutTime(run, 'finishedAt'),
    }));
    context.claims.claim(
      `${failureMode}: each notification target causes one warning, and the job ends within ${MAX_NOTIFICATION_DELAY_MS / 1000} s of the rollout`,
      ends.every(({ warnings, afterMs }) => warnings === 8 && afterMs < MAX_NOTIFICATION_DELAY_MS),
      ends,
    );
    await expectClusterRestored(context, opened, [`HTTPRoute/${APP_NAME}`]);
  });

export const receiversSuite: E2eSuite = {
  name: 'receivers',
  title:
    'chat, Grafana and a real OpenTelemetry Collector get notifications, and their failures do not affect the rollout',
  runsAlone: false,
  releases: 2,
  components: ['collector', 'jaeger'],
  run: async (context) => {
    const isWanted = (name: string): boolean => context.only.length === 0 || context.only.includes(name);
    if (isWanted('shown')) await runNotificationsCase(context);
    for (const failureMode of isWanted('failing') ? NOTIFICATION_FAILURE_MODES : [])
      await runFailingReceiversCase(context, failureMode);
  },
};
