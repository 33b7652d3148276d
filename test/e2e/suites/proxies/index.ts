import type { SuiteContext } from '../../harness/shop.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import { formatAlignedTable } from '../../harness/table.ts';
import { formatSharePercent, isShareWithinTolerance } from '../../harness/traffic.ts';
import { PROXY_HOST, type ProxyCase } from './case.ts';
import { F5_PROXY_CASES, F5_SPLIT_SENSITIVE_CASES } from './f5-cases.ts';
import { buildOpenShiftProxyCases } from './openshift-cases.ts';
import { createSelfSignedKeyPair, readProxyVersion } from './programs.ts';
import { type ProxyCaseResult, type ProxyStepTraffic, runProxyCase } from './run-case.ts';
import type { SteadyResponse } from './users.ts';

/** The number of steady requests that a case counts at each weight. */
const REQUESTS_PER_WEIGHT = { full: 1500, short: 400 } as const;
/** The number of cases that run at the same time. */
const MAX_CONCURRENT_CASES = 2;

const measureServiceShare = ({ answers }: ProxyStepTraffic, service: string) => ({
  requests: answers.length,
  share: answers.filter((answer) => answer.service === service).length / answers.length,
});

/** Returns the share of traffic that each Service should get at a step's weight. */
const computeExpectedShares = (
  { others = {} }: ProxyCase,
  { canary }: ProxyStepTraffic,
): Readonly<Record<string, number>> => {
  const checkoutShare = 1 - Object.values(others).reduce((sum, share) => sum + share, 0);
  return { ...others, checkout: checkoutShare * (1 - canary), 'checkout-canary': checkoutShare * canary };
};

interface ShareComparison {
  readonly text: string;
  readonly error: number;
  readonly isGood: boolean;
}

const compareTrafficShares = (proxyCase: ProxyCase, { steps }: ProxyCaseResult): readonly ShareComparison[] =>
  steps.flatMap((step) =>
    Object.entries(computeExpectedShares(proxyCase, step)).map(([service, expected]) => {
      const actual = measureServiceShare(step, service);
      const text = `${step.description} ${service} has ${formatSharePercent(actual.share)} of ${actual.requests}`;
      return { text, error: Math.abs(actual.share - expected), isGood: isShareWithinTolerance(actual, expected) };
    }),
  );

/** Lists the effects of a release that users would notice: changed responses, wrong shares and lost requests. */
const listUserVisibleEffects = (
  { changes, all: responses }: ProxyCaseResult,
  shares: readonly ShareComparison[],
): readonly string[] => [
  ...changes,
  ...shares.filter(({ isGood }) => !isGood).map(({ text }) => text),
  ...listFailedResponses(responses).map((answer) => JSON.stringify(answer)),
];

const listFailedResponses = (answers: readonly SteadyResponse[]): readonly SteadyResponse[] =>
  answers.filter(({ code }) => code !== 200);

/** Returns whether pre-flight rejected the release, warned about it, or accepted it. */
const classifyPreflightResult = (
  { expectedWarning: warningPattern }: ProxyCase,
  { findings }: ProxyCaseResult,
): 'rejected' | 'accepted with a warning' | 'accepted' => {
  if (findings.some(({ severity }) => severity === 'error')) return 'rejected';
  return findings.some(({ message }) => warningPattern?.test(message)) ? 'accepted with a warning' : 'accepted';
};

/** Asserts a case's result, and returns its row of the results table. */
const expectProxyCaseResult = (
  { claims }: Pick<SuiteContext, 'claims'>,
  proxyCase: ProxyCase,
  result: ProxyCaseResult,
): readonly string[] => {
  const { changes, all: responses } = result;
  const shares = compareTrafficShares(proxyCase, result);
  const harm = listUserVisibleEffects(result, shares);
  const verdict = classifyPreflightResult(proxyCase, result);
  const lost = listFailedResponses(responses).length;
  const error = Math.max(0, ...shares.map((share) => share.error));
  const claim = (label: string, holds: boolean, measured: unknown): void =>
    claims.claim(`${proxyCase.name}: ${label}`, holds, measured);
  if (verdict !== 'accepted')
    claim(`the release is ${verdict}, and users would notice a change`, harm.length > 0, harm[0] ?? 'nothing');
  else claim('a release changes nothing for users', changes.length === 0, changes);
  if (verdict === 'accepted' && responses.length > 0) {
    claim('no request is lost', lost === 0, `${lost} of ${responses.length}`);
    const wrongShares = shares.filter(({ isGood }) => !isGood).map(({ text }) => text);
    claim("each Service's share of traffic matches its weight", wrongShares.length === 0, wrongShares);
    claims.figure({ kind: 'requests', sent: responses.length, lost });
    claims.figure({ kind: 'share-error', value: error });
  }
  const countCells =
    responses.length === 0 ? ['', ''] : [`${lost}/${responses.length}`, `${(error * 100).toFixed(1)} points`];
  return [proxyCase.name, verdict, ...countCells, harm[0] ?? 'nothing'];
};

const mapWithConcurrency = async <T, R>(items: readonly T[], run: (item: T) => Promise<R>): Promise<readonly R[]> => {
  const results: R[] = [];
  const waiting = [...items.entries()];
  const runWorker = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) results[next[0]] = await run(next[1]);
  };
  await Promise.all(Array.from({ length: MAX_CONCURRENT_CASES }, runWorker));
  return results;
};

const selectProxyCases = ({ full, only }: Pick<SuiteContext, 'full' | 'only'>): readonly ProxyCase[] => {
  const allCases = [
    ...F5_PROXY_CASES,
    ...F5_SPLIT_SENSITIVE_CASES,
    ...buildOpenShiftProxyCases(createSelfSignedKeyPair(PROXY_HOST), createSelfSignedKeyPair('checkout.shop.svc')),
  ];
  if (only.length > 0) return allCases.filter(({ name }) => only.some((part) => name.includes(part)));
  return allCases.filter(({ path, isShort }) => full || path === undefined || isShort);
};

const TABLE_HEADER = ['object', 'pre-flight result', 'lost requests', 'share error', 'what users would notice'];

/** Runs the suite without a stack. It starts its own proxies, mock pods and clients. */
export const runProxiesSuite = async (context: Pick<SuiteContext, 'claims' | 'full' | 'only'>): Promise<void> => {
  const { claims, full } = context;
  claims.note('data planes', `${readProxyVersion('nginx')}, ${readProxyVersion('haproxy')}`);
  const rows = await mapWithConcurrency(selectProxyCases(context), async (proxyCase) =>
    expectProxyCaseResult(
      context,
      proxyCase,
      await runProxyCase(proxyCase, REQUESTS_PER_WEIGHT[full ? 'full' : 'short']),
    ),
  );
  claims.print(
    `\n${formatAlignedTable([TABLE_HEADER, ...rows.map((row) => row.map((cell) => cell.slice(0, 120)))])}\n`,
  );
};

export const proxiesSuite: E2eSuite = {
  name: 'proxies',
  title: 'tests routers whose controller cannot run here against their real proxy, configured as the controller would',
  runsAlone: false,
  components: ['proxies'],
  run: runProxiesSuite,
};
