import type { Context } from '../../harness/shop.ts';
import type { Suite } from '../../harness/suite.ts';
import { aligned } from '../../harness/table.ts';
import { fits, percent } from '../../harness/traffic.ts';
import { HOST, type ProxyCase } from './case.ts';
import { F5_CASES, F5_ROUTE_CASES } from './f5-cases.ts';
import { openshiftCases } from './openshift-cases.ts';
import { type Played, play, type Step } from './play.ts';
import { certificateFor, versionOf } from './programs.ts';
import type { Answered } from './users.ts';

/** Counted at each weight, by the users of a case. */
const REQUESTS = { full: 1500, short: 400 } as const;
/** Cases under way at a time. */
const LANES = 2;

const shareOf = ({ answers }: Step, service: string) => ({
  requests: answers.length,
  share: answers.filter((answer) => answer.service === service).length / answers.length,
});

/** What each Service should get at a weight. */
const expectedAt = ({ others = {} }: ProxyCase, { canary }: Step): Readonly<Record<string, number>> => {
  const left = 1 - Object.values(others).reduce((sum, share) => sum + share, 0);
  return { ...others, checkout: left * (1 - canary), 'checkout-canary': left * canary };
};

interface Share {
  readonly text: string;
  readonly error: number;
  readonly isGood: boolean;
}

const sharesOf = (one: ProxyCase, { steps }: Played): readonly Share[] =>
  steps.flatMap((step) =>
    Object.entries(expectedAt(one, step)).map(([service, expected]) => {
      const found = shareOf(step, service);
      const text = `${step.what} ${service} has ${percent(found.share)} of ${found.requests}`;
      return { text, error: Math.abs(found.share - expected), isGood: fits(found, expected) };
    }),
  );

/** What users would notice of a release. */
const harmOf = ({ changes, all }: Played, shares: readonly Share[]): readonly string[] => [
  ...changes,
  ...shares.filter(({ isGood }) => !isGood).map(({ text }) => text),
  ...lostIn(all).map((answer) => JSON.stringify(answer)),
];

const lostIn = (answers: readonly Answered[]): readonly Answered[] => answers.filter(({ code }) => code !== 200);

/** What the product says before the first write. */
const verdictOn = ({ told }: ProxyCase, { findings }: Played): 'refused' | 'warned of' | 'released' => {
  if (findings.some(({ severity }) => severity === 'error')) return 'refused';
  return findings.some(({ message }) => told?.test(message)) ? 'warned of' : 'released';
};

/** Its row of the table. */
const claimAll = ({ claims }: Pick<Context, 'claims'>, one: ProxyCase, played: Played): readonly string[] => {
  const { changes, all } = played;
  const shares = sharesOf(one, played);
  const harm = harmOf(played, shares);
  const verdict = verdictOn(one, played);
  const lost = lostIn(all).length;
  const error = Math.max(0, ...shares.map((share) => share.error));
  const claim = (what: string, holds: boolean, measured: unknown): void =>
    claims.claim(`${one.name}: ${what}`, holds, measured);
  if (verdict !== 'released')
    claim(`it is ${verdict}, and users would notice a release`, harm.length > 0, harm[0] ?? 'nothing');
  else claim('a release changes nothing for users', changes.length === 0, changes);
  if (verdict === 'released' && all.length > 0) {
    claim('no request is lost', lost === 0, `${lost} of ${all.length}`);
    const off = shares.filter(({ isGood }) => !isGood).map(({ text }) => text);
    claim('each weight is what users get', off.length === 0, off);
    claims.figure({ kind: 'requests', sent: all.length, lost });
    claims.figure({ kind: 'share-error', value: error });
  }
  const counted = all.length === 0 ? ['', ''] : [`${lost}/${all.length}`, `${(error * 100).toFixed(1)} points`];
  return [one.name, verdict, ...counted, harm[0] ?? 'nothing'];
};

const inLanes = async <T, R>(items: readonly T[], run: (item: T) => Promise<R>): Promise<readonly R[]> => {
  const results: R[] = [];
  const waiting = [...items.entries()];
  const lane = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) results[next[0]] = await run(next[1]);
  };
  await Promise.all(Array.from({ length: LANES }, lane));
  return results;
};

const casesFor = ({ full, only }: Pick<Context, 'full' | 'only'>): readonly ProxyCase[] => {
  const all = [
    ...F5_CASES,
    ...F5_ROUTE_CASES,
    ...openshiftCases(certificateFor(HOST), certificateFor('checkout.shop.svc')),
  ];
  if (only.length > 0) return all.filter(({ name }) => only.some((part) => name.includes(part)));
  return all.filter(({ path, isShort }) => full || path === undefined || isShort);
};

const HEAD = ['object', 'a release is', 'lost requests', 'share off by', 'what users would notice'];

/** Needs no stack: nothing but the proxies, pods and users of its own. */
export const runProxies = async (context: Pick<Context, 'claims' | 'full' | 'only'>): Promise<void> => {
  const { claims, full } = context;
  claims.note('data planes', `${versionOf('nginx')}, ${versionOf('haproxy')}`);
  const rows = await inLanes(casesFor(context), async (one) =>
    claimAll(context, one, await play(one, REQUESTS[full ? 'full' : 'short'])),
  );
  claims.print(`\n${aligned([HEAD, ...rows.map((row) => row.map((cell) => cell.slice(0, 120)))])}\n`);
};

export const proxies: Suite = {
  name: 'proxies',
  title: 'routers whose controller cannot run here: their proxy, configured as the controller does',
  alone: false,
  components: ['proxies'],
  run: runProxies,
};
