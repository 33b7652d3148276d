import { setTimeout as sleep } from 'node:timers/promises';
import { type RouteStage, type SimulatedRouteRelease, simulateRouteRelease } from '../../../conformance/release.ts';
import { PROXY_HOST, type ProxyCase } from './case.ts';
import { type EchoPods, findFreeLoopbackPort, startEchoPods } from './pods.ts';
import { listProbeDifferences, type ProbeResults, runProbeRequests } from './probes.ts';
import { type RunningProxy, startProxyProgram } from './programs.ts';
import { type ProxyAddress, type SteadyClients, type SteadyResponse, startSteadyClients } from './users.ts';

export interface ProxyStepTraffic {
  readonly description: string;
  /** The canary's weight, from 0 to 1. */
  readonly canary: number;
  readonly answers: readonly SteadyResponse[];
}

export interface ProxyCaseResult {
  readonly findings: SimulatedRouteRelease['findings'];
  /** Descriptions of the changes that users saw, compared with the first stage. */
  readonly changes: readonly string[];
  readonly steps: readonly ProxyStepTraffic[];
  readonly all: readonly SteadyResponse[];
}

const POD_COUNTS = { checkout: 3, 'checkout-canary': 1, search: 1, legacy: 1 } as const;

/** Collects the responses to steady requests that start after the proxy has loaded the weight. */
const collectResponseSample = async (users: SteadyClients, requests: number): Promise<readonly SteadyResponse[]> => {
  const from = performance.now();
  const listNewResponses = (): readonly SteadyResponse[] => users.answers.filter(({ sentAt }) => sentAt >= from);
  for (const deadline = Date.now() + 60_000; listNewResponses().length < requests; await sleep(20))
    if (Date.now() > deadline) break;
  return listNewResponses();
};

interface ProxyScene {
  /** The proxy case that is being run. */
  readonly proxyCase: ProxyCase;
  readonly pods: EchoPods;
  readonly proxy: RunningProxy;
  readonly address: ProxyAddress;
}

/** Loads one stage's configuration into the proxy. Returns the proxy's error, or null if it was accepted. */
const loadStageConfig = (
  { proxyCase, pods, proxy, address }: ProxyScene,
  { objects }: RouteStage,
): Promise<string | null> => proxy.load(proxyCase.render(objects, pods, address.port, proxy.folder));

const runReleaseStages = async (
  scene: ProxyScene,
  stages: readonly RouteStage[],
  requests: number,
): Promise<Omit<ProxyCaseResult, 'findings'>> => {
  const { proxyCase, address } = scene;
  const steps: ProxyStepTraffic[] = [];
  const changes: string[] = [];
  let baseline: ProbeResults | null = null;
  let users: SteadyClients | null = null;
  for (const stage of stages) {
    const configError = await loadStageConfig(scene, stage);
    if (configError !== null)
      changes.push(`${stage.description}: ${proxyCase.program} rejects the configuration: ${configError}`);
    users ??= proxyCase.path === undefined ? null : startSteadyClients(address, proxyCase.path);
    const probeResults: ProbeResults = await runProbeRequests(address, proxyCase, stage.canary, baseline);
    baseline ??= probeResults;
    changes.push(...listProbeDifferences(baseline, probeResults).map((text) => `${stage.description}: ${text}`));
    const isSplit = stage.canary > 0 && stage.canary < 1;
    if (users !== null)
      steps.push({
        description: stage.description,
        canary: stage.canary,
        answers: await collectResponseSample(users, isSplit ? requests : requests / 5),
      });
  }
  await users?.end();
  return { changes, steps, all: users?.answers ?? [] };
};

/**
 * `requests` is the number of requests to count at each weight that splits traffic. A fifth as many are counted when
 * one version has all of it.
 */
export const runProxyCase = async (proxyCase: ProxyCase, requests: number): Promise<ProxyCaseResult> => {
  const { findings, stages } = simulateRouteRelease(proxyCase.router, proxyCase.route, proxyCase.objects);
  const pods = await startEchoPods(POD_COUNTS, proxyCase.keys);
  const proxy = startProxyProgram(proxyCase.program);
  const address = { port: await findFreeLoopbackPort(), host: PROXY_HOST, isTls: proxyCase.isTls ?? false };
  try {
    return { findings, ...(await runReleaseStages({ proxyCase, pods, proxy, address }, stages, requests)) };
  } finally {
    await proxy.stop();
    pods.end();
  }
};
