// Tests `preset: logs` on what real Node.js and Python programs write, as the real kubelet returns it.
import type { ActionInputs } from '../harness/action.ts';
import { getArrayAtPath, getValueAtPath } from '../harness/json.ts';
import { expectNoFailedSamples, expectReleaseOutcome, expectReportMatches } from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { renderManifestFile, runClusterKubectl } from './cluster.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

const WORKER_INPUTS: ActionInputs = {
  route: 'replicas',
  weights: '25, 50',
  interval: '30s',
  prometheus: '',
  metrics: '- preset: logs',
  'pod-logs': 'summary',
};
const HTTP_INPUTS: ActionInputs = {
  weights: '20, 50',
  interval: '30s',
  metrics: '- preset: auto\n- preset: logs',
  'pod-logs': 'summary',
};
const WORKER_COMMANDS = { express: '[node, worker.js]', fastapi: '[python3, worker.py]' } as const;

const buildWorkerSetup = (app: keyof typeof WORKER_COMMANDS): Pick<RealNodeCase, 'app' | 'loads' | 'deploy'> => ({
  app,
  loads: [],
  deploy: async (namespace, images) => {
    const values = { image: images.byTag(app, 'v1'), sidecar: images.byDigest('pause'), command: WORKER_COMMANDS[app] };
    await runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], renderManifestFile('worker.yaml', values));
    await runClusterKubectl(['-n', namespace, 'rollout', 'status', 'deployment/checkout', '--timeout=5m']);
  },
});

const listLogsResults = ({ run }: ObservedRelease, field: string): readonly unknown[] =>
  getArrayAtPath(run.result, 'steps')
    .flatMap((step) => getArrayAtPath(step, 'metrics'))
    .filter((metric) => getValueAtPath(metric, 'name') === 'log errors')
    .map((metric) => getValueAtPath(metric, field));

const expectRolledBackByLogs = (scene: CaseNamespace, release: ObservedRelease): void => {
  expectReleaseOutcome(scene, release, 'rolled-back, metric-failed');
  const explanation = String(listLogsResults(release, 'explanation').at(-1));
  scene.claim('the logs cause the rollback', listLogsResults(release, 'verdict').at(-1) === 'failed', explanation);
  expectReportMatches(scene, release, 'shows the error without its password', /×.*postgres:\/\/\*\*\*@db.*/);
  const { summary, log, result } = release.run;
  scene.claim('no output has the password', !JSON.stringify([summary, log, result]).includes('hunter2'), '');
};

const runFailingWorkerCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('job-errors', WORKER_INPUTS);
  expectRolledBackByLogs(scene, release);
  // One job fails each second. Counting each exception of a trace, or the sidecar's errors, would double the rate.
  const rate = Number(listLogsResults(release, 'canary')[0]);
  scene.claim('each failed job counts once', rate > 20 && rate < 105, `${rate.toFixed(0)} errors a minute`);
};

const createEqualVersionsCase =
  (inputs: ActionInputs) =>
  async (scene: CaseNamespace): Promise<void> => {
    const release = await scene.release('v2', inputs);
    expectReleaseOutcome(scene, release, 'promoted, completed');
    const explanation = String(listLogsResults(release, 'explanation').at(-1));
    scene.claim('the logs pass both steps', listLogsResults(release, 'verdict').join() === 'pass,pass', explanation);
  };

const runCaughtExceptionCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('caught', HTTP_INPUTS);
  expectRolledBackByLogs(scene, release);
  expectNoFailedSamples(scene, release);
};

export const LOGS_CASES: readonly RealNodeCase[] = [
  {
    name: 'logs-http-equal',
    title: "`preset: logs` beside `auto`; a good release with uvicorn's access log",
    app: 'fastapi',
    play: createEqualVersionsCase(HTTP_INPUTS),
  },
  {
    name: 'logs-caught',
    title: '`preset: logs` beside `auto`; a handler logs an exception and answers 200',
    app: 'express',
    play: runCaughtExceptionCase,
  },
  {
    name: 'logs-node-equal',
    title: '`preset: logs`; a good release of a Node.js worker',
    ...buildWorkerSetup('express'),
    play: createEqualVersionsCase(WORKER_INPUTS),
  },
  {
    name: 'logs-py-equal',
    title: '`preset: logs`; a good release of a Python worker',
    ...buildWorkerSetup('fastapi'),
    play: createEqualVersionsCase(WORKER_INPUTS),
  },
  {
    name: 'logs-node',
    title: '`preset: logs`; a Node.js worker fails 5% of its jobs',
    ...buildWorkerSetup('express'),
    play: runFailingWorkerCase,
  },
  {
    name: 'logs-py',
    title: '`preset: logs`; a Python worker fails 5% of its jobs',
    ...buildWorkerSetup('fastapi'),
    play: runFailingWorkerCase,
  },
];
