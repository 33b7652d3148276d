// Cases that depend on the kubelet: a real memory limit, and probes that run a command.
import { setTimeout as sleep } from 'node:timers/promises';
import { expectReleaseOutcome, expectReportMatches, expectRolledBackByStep } from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import type { CaseNamespace } from './scene.ts';

/** Two pods then have four minutes of history, which is enough to measure their probes. */
const PROBE_HISTORY_MS = 150_000;

const runOomKillCase = async (scene: CaseNamespace, weights: string): Promise<void> => {
  const release = await scene.release('leak', { weights });
  expectReleaseOutcome(scene, release, 'rolled-back, metric-failed');
  expectReportMatches(scene, release, 'names the OOM kill in its headline', /^.*rolled back.*\(OOMKilled\).*/m);
  expectReportMatches(scene, release, 'names the memory limit', /.*memory limit 512Mi.*/);
};

const runExecProbeCase = async (scene: CaseNamespace): Promise<void> => {
  await sleep(PROBE_HISTORY_MS);
  const inputs = { route: 'replicas', weights: '50', metrics: '- preset: http', 'no-data-timeout': '60s' };
  expectRolledBackByStep(scene, await scene.release('v2', inputs), 1, 'metric-no-data');
};

export const POD_CASES: readonly RealNodeCase[] = [
  {
    name: 'exec-probe',
    title: 'no users; the probe is a command that does not show its URL',
    app: 'express',
    probe: { exec: { command: ['sh', '-c', 'host=127.0.0.1; wget -qO- $host:8080/healthz'] }, timeoutSeconds: 5 },
    loads: [],
    play: runExecProbeCase,
  },
  {
    name: 'oom',
    title: "the canary's only pod exceeds its memory limit",
    app: 'express',
    play: (scene) => runOomKillCase(scene, '5, 10'),
  },
  {
    name: 'oom-pods',
    title: 'one of two canary pods exceeds its memory limit first',
    app: 'express',
    loads: [{ rps: 3 }],
    play: (scene) => runOomKillCase(scene, '80'),
  },
];
