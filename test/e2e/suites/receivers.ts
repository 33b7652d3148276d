import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startGitHub } from '../../sandbox/github/index.ts';
import { FAILURES, fail, type Receivers, startReceivers } from '../../sandbox/receivers.ts';
import { abandon } from '../harness/abandon.ts';
import { type ActionRun, type Inputs, startAction } from '../harness/action.ts';
import { claimNoneLostSince, claimRestored, claimStatus, openCase } from '../harness/case.ts';
import { listAt, textAt } from '../harness/json.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { APP, inScene, quickInputs } from '../harness/scene.ts';
import { type Context, releaseInputs } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { type Annotation, DASHBOARDS, type Dashboard, openDashboard } from '../receivers/dashboard.ts';
import { PICTURES, takePictures } from '../receivers/pictures.ts';
import { endWorkflow, metricLines, OTLP_URL, spansOf, startTelemetry, type Workflow } from '../receivers/telemetry.ts';

const GOOD: Workflow = { trace: '4bf92f3577b34da6a3ce929d0e0e4736', span: '00f067aa0ba902b7' };
const BAD: Workflow = { trace: '7ac1d90e22f84b15b6d03c58e1a94f20', span: '51c3e87d9a20b6f4' };
const BAD_VERSION = '1.5.0-bad20';

const complaints = ({ log }: ActionRun): readonly string[] => log.match(/Could not notify .*/g) ?? [];
const instantOf = ({ result }: ActionRun, key: string): number => Date.parse(textAt(result, 'rollout', key));

const claimTrace = async ({ claims, stack }: Context, { trace, span }: Workflow, run: ActionRun): Promise<void> => {
  const status = run.outputs['status'];
  await stack.processes.until('the trace', async () =>
    (await spansOf(trace)).some((one) => one.operationName === `verdict: ${status}`),
  );
  const spans = await spansOf(trace);
  const ids = [span, ...spans.map(({ spanID }) => spanID)];
  const root = spans.find(({ references }) => references[0]?.spanID === span);
  const isTree = spans.every(({ references }) => references.every(({ spanID }) => ids.includes(spanID)));
  const tookMs = instantOf(run, 'finishedAt') - instantOf(run, 'startedAt');
  claims.claim(
    `${status}: Jaeger has one tree below the workflow, as long as the rollout`,
    isTree && root?.duration === tookMs * 1000,
    `${spans.length} spans, ${tookMs} ms`,
  );
  const steps = spans.filter(({ operationName }) => operationName.startsWith('step '));
  const isError = root?.tags.some(({ key }) => key === 'error');
  const holds = steps.length > 0 && steps.every(({ logs }) => logs.length > 0) && isError === (status !== 'promoted');
  claims.claim(
    `${status}: steps carry verdicts, and only a rollback is an error`,
    holds,
    steps.map((one) => one.operationName),
  );
};

const claimMetrics = async ({ claims }: Context, { outputs }: ActionRun): Promise<void> => {
  const lines = await metricLines();
  const weight = lines
    .find((line) => line.startsWith('canary_rollout_weight_percent{'))
    ?.split(' ')
    .at(-1);
  const names = [...new Set(lines.map((line) => line.split('{')[0]))];
  claims.claim(
    `${outputs['status']}: the collector has the figures`,
    weight === outputs['final-weight'] && names.length === 7,
    { weight, names },
  );
};

const claimChat = ({ claims }: Context, { slack, teams }: Receivers, runs: readonly ActionRun[]): void => {
  const threads = [...slack.values(), ...teams.values()];
  const holds = threads.map(({ replies }) => replies.length).join() === '0,1,0,1';
  claims.claim('each release is one message in each chat, and only the rollback has a reply', holds, {
    edits: threads.map(({ versions }) => versions.length - 1),
  });
  claims.claim('no receiver refuses anything', runs.flatMap(complaints).length === 0, runs.flatMap(complaints));
};

/** Of the presets whose series the stack has. `good` ended with a step at 50 %. */
const claimDashboard = ({ claims }: Context, { title, panels, annotations }: Dashboard, good: ActionRun): void => {
  const end = Date.parse(textAt(listAt(good.result, 'steps').at(-1), 'endedAt'));
  const held = panels[0]?.lines[1]?.points.filter(([ms]) => ms > end - 8_000 && ms < end) ?? [];
  const share = held.reduce((sum, [, value]) => sum + value, 0) / held.length;
  const failed = panels[2]?.lines.map(({ points }) => points.some(([, value]) => value > 0)).join();
  const isFull = panels.every(({ lines }) => lines.every(({ points }) => points.length > 0));
  const regions = annotations.filter(({ timeEnd }) => timeEnd !== undefined).length;
  const holds = isFull && Math.abs(share - 0.5) < 0.05 && failed === 'false,true' && regions === 2;
  claims.claim(`${title}: both versions in all panels, the share, who failed, two regions`, holds, {
    share,
    failed,
    regions,
  });
};

const openCheckout = (context: Context, namespace: string) => {
  const route = httpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);
  const objects = [deployment({ namespace, name: APP, version: '1.4.1' }), service(namespace, APP), route];
  return openCase(context, { namespace, objects, rps: 200 });
};

const COMMITS = [
  { sha: 'f3a91c2b'.repeat(5), message: 'Remember the address of guests' },
  { sha: '7d4e5f60'.repeat(5), message: 'Keep carts in the new cache' },
] as const;

/** Jobs with all receivers, and all that GitHub is told of clusters. */
const openJobs = async (context: Context) => {
  const [told, opened] = [await startReceivers(), await openCheckout(context, 'shop')];
  const github = await startGitHub({ commits: COMMITS });
  const usual = {
    ...releaseInputs(opened.shop, '', APP),
    ...told.inputs,
    ...{
      'github-token': github.token,
      'cluster-name': 'eu',
      clusters: 'eu',
      environment: 'production',
      'deployment-record': 'true',
    },
    ...{ metrics: '- preset: http', weights: '10, 25, 50', interval: '15s' },
  };
  const job = (inputs: Inputs, workflow: Workflow, more: Inputs = {}): Promise<ActionRun> =>
    startAction({ ...usual, ...inputs }, github.url, null, {
      OTEL_EXPORTER_OTLP_ENDPOINT: OTLP_URL,
      TRACEPARENT: `00-${workflow.trace}-${workflow.span}-01`,
      GITHUB_SHA: COMMITS[workflow === GOOD ? 0 : 1].sha,
      GITHUB_WORKSPACE: context.stack.folders.run,
      ...more,
    }).done;
  return { told, opened, job, stop: () => Promise.all([told.stop(), github.stop(), abandon(context, 'shop')]) };
};

/** A good release over two jobs, by Protobuf; then a bad one, by JSON with gzip. */
const shown = async (context: Context): Promise<void> => {
  await startTelemetry(context);
  const { told, opened, job, stop } = await openJobs(context);
  const first = await job({ image: imageOf(APP, '1.4.2'), until: '10' }, GOOD);
  await sleep(20_000); // A runner takes its time to start the next job, and a shorter time counts as no gap.
  const good = await job({ command: 'resume' }, GOOD);
  await endWorkflow(GOOD, first.startedAt);
  claimStatus(context, good, 'promoted', 'completed', 0);
  await claimMetrics(context, good);
  const json = {
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
    GITHUB_RUN_ID: '43',
  };
  const bad = await job({ image: imageOf(APP, BAD_VERSION) }, BAD, json);
  claimStatus(context, bad, 'rolled-back', 'metric-failed', 1);
  await claimMetrics(context, bad);
  await sleep(3_000); // A margin to the right of the last region.
  const range = [first.startedAt, Date.now()] as const;
  await opened.traffic.end();
  claimNoneLostSince(context, opened, first.startedAt, BAD_VERSION);
  claimChat(context, told, [first, good, bad]);
  await claimTrace(context, GOOD, good);
  await claimTrace(context, BAD, bad);
  const open = (name: string): Promise<Dashboard> => openDashboard(name, range, told.taken<Annotation>('/grafana'));
  context.claims.note('dashboards whose queries Prometheus takes', (await Promise.all(DASHBOARDS.map(open))).length);
  for (const name of ['http.json', 'traefik.json']) claimDashboard(context, await open(name), good);
  claimStatus(context, await job({ command: 'status', page: 'site' }, BAD), 'accepted', 'listed', 0);
  const site = join(context.stack.folders.run, 'site/index.html');
  if (PICTURES !== null) await takePictures(PICTURES, { dashboard: await open('http.json'), trace: GOOD.trace, site });
  await stop();
};

/** The 5 s that receivers get, and twice as much for a machine that others use too. */
const LIMIT_MS = 10_000;

const failing = (context: Context, how: (typeof FAILURES)[number]): Promise<void> =>
  inScene(context, `receivers-${how}`, async ({ opened }) => {
    const told = await startReceivers();
    await fail(told, how);
    const job = (version: string, inputs: Inputs): Promise<ActionRun> =>
      startAction(quickInputs(opened, { version, inputs }), context.github.url, null, {
        OTEL_EXPORTER_OTLP_ENDPOINT: `${told.url}/otlp`,
      }).done;
    const bad = await job('2.0-bad', { ...told.inputs, interval: '30s' });
    const good = await job('2.0', told.inputs);
    await told.stop();
    claimStatus(context, bad, 'rolled-back', 'metric-failed', 1);
    claimStatus(context, good, 'promoted', 'completed', 0);
    claimNoneLostSince(context, opened, bad.startedAt, '2.0-bad');
    const ends = [bad, good].map((run) => ({
      warnings: complaints(run).length,
      afterMs: run.endedAt - instantOf(run, 'finishedAt'),
    }));
    context.claims.claim(
      `${how}: one warning a receiver, and the job ends`,
      ends.every(({ warnings, afterMs }) => warnings === 8 && afterMs < LIMIT_MS),
      ends,
    );
    await claimRestored(context, opened, [`HTTPRoute/${APP}`]);
  });

export const receivers: Suite = {
  name: 'receivers',
  title: 'chats, dashboards and a real collector are told of releases under load; their trouble changes nothing',
  alone: false,
  releases: 2,
  components: ['collector', 'jaeger'],
  run: async (context) => {
    const isWanted = (name: string): boolean => context.only.length === 0 || context.only.includes(name);
    if (isWanted('shown')) await shown(context);
    for (const how of isWanted('failing') ? FAILURES : []) await failing(context, how);
  },
};
