import { API_FAULTS, type NamedFault } from '../e2e/faults/api-faults.ts';
import { METRICS_FAULTS } from '../e2e/faults/metrics-faults.ts';
import type { FaultProxy } from '../e2e/harness/fault-proxy.ts';
import type { GitHubFault, MockGitHub } from '../sandbox/github/index.ts';
import { runAfterDelay } from './later.ts';
import type { EventAction, FaultyServer } from './schedule.ts';

const GITHUB_FAULTS: Readonly<Record<string, GitHubFault['answer']>> = {
  silent: { kind: 'stall' },
  reset: { kind: 'reset' },
  '401': { kind: 'status', code: 401 },
  '403': { kind: 'status', code: 403, retryAfterSeconds: 60 },
  '502': { kind: 'status', code: 502 },
};

const FAULTS_BY_SERVER: Readonly<Record<Exclude<FaultyServer, 'github'>, readonly NamedFault[]>> = {
  api: API_FAULTS,
  metrics: METRICS_FAULTS,
};

export const listFaultNames = (side: FaultyServer): readonly string[] =>
  side === 'github' ? Object.keys(GITHUB_FAULTS) : FAULTS_BY_SERVER[side].map(({ name }) => name);

export interface FaultableServers {
  readonly api: FaultProxy;
  readonly metrics: FaultProxy;
  readonly github: MockGitHub;
}

type FaultAction = Extract<EventAction, { kind: 'trouble' }>;

/** Injects a fault into GitHub, the API server or the metrics provider. Resolves when the fault has ended. */
export const injectServerFault = async (
  { github, ...proxies }: FaultableServers,
  { side, fault, forMs }: FaultAction,
): Promise<void> => {
  if (side === 'github') {
    const answer = GITHUB_FAULTS[fault];
    if (answer === undefined) throw new Error(`unknown GitHub fault: ${fault}`);
    const gitHubFault: GitHubFault = { answer };
    github.faults.push(gitHubFault);
    return runAfterDelay(forMs, () => void github.faults.splice(github.faults.indexOf(gitHubFault), 1));
  }
  const namedFault = FAULTS_BY_SERVER[side].find(({ name }) => name === fault);
  if (namedFault === undefined) throw new Error(`unknown ${side} fault: ${fault}`);
  const startedAt = Date.now();
  const { rules, down, up } = proxies[side];
  const faultRule = namedFault.make(() => startedAt);
  if (faultRule === null) {
    down();
    return runAfterDelay(forMs, () => void up());
  }
  const rule = { ...faultRule, name: fault };
  rules.push(rule);
  return runAfterDelay(forMs, () => void rules.splice(rules.indexOf(rule), 1));
};
