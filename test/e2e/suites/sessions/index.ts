import type { ActionRun } from '../../harness/action.ts';
import { expectRunStatus, ROUTE_SETTLE_MS, runActionOnStack } from '../../harness/case.ts';
import { getArrayAtPath, getStringAtPath } from '../../harness/json.ts';
import { createSemaphore } from '../../harness/semaphore.ts';
import { type SuiteContext, waitForPrometheusSamples } from '../../harness/shop.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import {
  formatSharePercent,
  isShareWithinTolerance,
  listLostRequestsSince,
  measureVersionShare,
  type UserResponse,
  waitUntilAppResponds,
} from '../../harness/traffic.ts';
import type { WeightSpan } from '../../harness/weight-watch.ts';
import { buildLoopbackUrl } from '../../stack/meshes/mesh.ts';
import { isOldestKubernetes } from '../../stack/oldest.ts';
import { listRouterComponents } from '../../stack/routers/index.ts';
import { createHttpSender } from '../../stack/senders.ts';
import { getManifestsFolder } from '../../stack/settings.ts';
import type { Stack } from '../../stack/stack.ts';
import { expectRouterObjectsRestored } from '../routers/assertions.ts';
import { startDataPlanes } from '../routers/definitions.ts';
import { createCaseAssertions } from '../routers/index.ts';
import {
  buildRouterCaseInputs,
  deployRouterCase,
  type OpenedRouterCase,
  runWithSplitJournal,
  snapshotRouterCase,
} from '../routers/open.ts';
import { SESSION_CASES, type SessionCase } from './cases.ts';
import { type Session, startCookieClients } from './clients.ts';

const GOOD_VERSION = '2.0';
const BAD_VERSION = '3.0-bad20';
const MAX_CONCURRENT_CASES = 3;

type OpenedSessionCase = OpenedRouterCase & { readonly routerCase: SessionCase };

interface SessionRelease {
  readonly run: ActionRun;
  readonly sessions: readonly Session[];
  /** The periods in which each weight was in effect in the proxy. */
  readonly spans: readonly WeightSpan[];
}

const releaseWithSessions = (
  context: SuiteContext,
  { routerCase, shop }: OpenedSessionCase,
  version: string,
): Promise<SessionRelease> =>
  runWithSplitJournal(context, routerCase, shop.namespace, async (journal) => {
    const stopClients = startCookieClients(buildLoopbackUrl(routerCase.port), shop.host);
    await waitForPrometheusSamples(shop);
    const inputs = { weights: '20, 50', interval: '30s', metrics: '- preset: auto' };
    const run = await runActionOnStack(context, { ...buildRouterCaseInputs(routerCase, shop, version), ...inputs });
    const sessions = await stopClients();
    const lagMs = routerCase.plane?.lagMs ?? ROUTE_SETTLE_MS;
    // The watch reports a weight a moment after the proxy may have applied it.
    const spans = journal
      .held()
      .map(({ weight, from, to }) => ({ weight, from: from + lagMs, to: to - ROUTE_SETTLE_MS }));
    const lost = listLostRequestsSince(sessions.flat(), 0, BAD_VERSION);
    const cookieSpans = spans.filter(({ weight }) => weight > 0 && weight < 1);
    const isAtCookieSwitch = ({ sentAt, code }: UserResponse): boolean => {
      const previous = spans.findLast(({ from }) => from <= sentAt);
      const next = spans.find(({ to }) => sentAt < to);
      const neighbours = cookieSpans.filter((span) => span === previous || span === next);
      return previous !== next && neighbours.length === 1 && [500, 503].includes(code);
    };
    const isExpected = routerCase.replacesClusters === true ? lost.every(isAtCookieSwitch) : lost.length === 0;
    const measured = `${lost.length} of ${sessions.flat().length} ${JSON.stringify(lost.slice(0, 3))}`;
    context.claims.claim(`${version}: no request is lost without a warning`, isExpected, measured);
    return { run, sessions, spans };
  });

const expectRollbackEndsSessions = (context: SuiteContext, { run, sessions, spans }: SessionRelease): void => {
  expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const canaryResponses = sessions.flat().filter(({ version }) => version === BAD_VERSION);
  const late = canaryResponses.filter(({ sentAt }) =>
    spans.some(({ weight, from, to }) => weight === 0 && sentAt >= from && sentAt < to),
  );
  const measured = `${late.length} of the canary's ${canaryResponses.length} responses`;
  context.claims.claim('no session stays on the canary at weight 0', late.length === 0, measured);
};

const expectSessionsKeepTheirVersion = (
  context: SuiteContext,
  { run, sessions, spans }: SessionRelease,
  { name, usesOldPodsInPromotion }: SessionCase,
): void => {
  const { claims } = context;
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  const firstResponses = sessions.flatMap((session) => session.slice(0, 1));
  for (const weight of [0.2, 0.5]) {
    const { from = 0, to = 0 } = spans.find((span) => span.weight === weight) ?? {};
    const share = measureVersionShare(firstResponses, GOOD_VERSION, from, to);
    const measured = `${formatSharePercent(share.share)} of ${share.requests}`;
    claims.claim(
      `the canary gets ${formatSharePercent(weight)} of new sessions`,
      isShareWithinTolerance(share, weight),
      measured,
    );
  }
  // The proxy's own errors reached no version. They count as lost requests, and must not hide a return after them.
  const servedSessions = sessions.map((session) => session.filter(({ version }) => version !== 'none'));
  const countReturns = (from: number, to: number): { readonly isKept: boolean; readonly text: string } => {
    const nextResponses = servedSessions.flatMap((session) =>
      session.filter(({ sentAt }, index) => {
        const previous = session[index - 1];
        return previous?.version === GOOD_VERSION && previous.sentAt >= from && sentAt < to;
      }),
    );
    const returns = nextResponses.filter(({ version }) => version !== GOOD_VERSION).length;
    return {
      isKept: returns === 0 && nextResponses.length > 0,
      text: `${returns} of ${nextResponses.length} requests that followed the new version`,
    };
  };
  const getStartOfWeight = (weight: number): number => spans.find((span) => span.weight === weight)?.from ?? 0;
  // On an Ingress, the weight and the cookie are two writes, and the proxy can sync between them.
  const { isKept, text } = countReturns(
    ['nginx-sticky', 'traefik-sticky'].includes(name) ? getStartOfWeight(0.2) : 0,
    usesOldPodsInPromotion === true ? getStartOfWeight(1) : run.endedAt,
  );
  claims.claim('no session returns to the old version once the first weight is in effect', isKept, text);
  claims.note('returns in the whole release', countReturns(0, run.endedAt).text);
  const warnings = getArrayAtPath(run.result, 'warnings');
  const preflightWarnings = getArrayAtPath(run.result, 'findings').filter(
    (finding) => getStringAtPath(finding, 'severity') === 'warning',
  );
  const laterWarnings = warnings.slice(preflightWarnings.length);
  claims.claim("the rollout adds no warning to pre-flight's", laterWarnings.length === 0, laterWarnings);
};

const runSessionCase = async (suiteContext: SuiteContext, opened: OpenedSessionCase): Promise<void> => {
  const { name } = opened.routerCase;
  const context = { ...suiteContext, claims: createCaseAssertions(suiteContext.claims, name).own };
  expectRollbackEndsSessions(context, await releaseWithSessions(context, opened, BAD_VERSION));
  expectSessionsKeepTheirVersion(context, await releaseWithSessions(context, opened, GOOD_VERSION), opened.routerCase);
  await expectRouterObjectsRestored(context, opened, true);
};

/** Only the experimental channel has `sessionPersistence`. The standard channel's policy must be uninstalled first. */
const installExperimentalHttpRoute = async ({ kubectl, processes }: Stack): Promise<void> => {
  if (!isOldestKubernetes())
    await kubectl(['delete', 'validatingadmissionpolicy', 'safe-upgrades.gateway.networking.k8s.io']);
  await processes.until('the API server to drop the policy', async () => {
    await kubectl(['apply', '--server-side', '-f', getManifestsFolder('httproute-experimental')]);
    return true;
  });
};

export const sessionsSuite: E2eSuite = {
  name: 'sessions',
  title: "clients with cookies stay on their version, with `sticky` and with the route's own affinity",
  runsAlone: true,
  components: [...listRouterComponents(['ingress-nginx', 'envoy-gateway']), 'httproute'],
  run: async (context) => {
    const { only, stack } = context;
    const cases = SESSION_CASES.filter(({ name }) => only.length === 0 || only.includes(name));
    await installExperimentalHttpRoute(stack);
    await startDataPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    // A new Ingress reloads nginx, which closes connections. So all are created before the first release.
    const openedCases: OpenedSessionCase[] = [];
    for (const routerCase of cases) {
      const shop = await deployRouterCase(context, routerCase, `sessions-${routerCase.name}`);
      await waitUntilAppResponds(createHttpSender({ url: buildLoopbackUrl(routerCase.port), host: shop.host }));
      openedCases.push({ routerCase, shop, before: await snapshotRouterCase(context, routerCase, shop) });
    }
    const slots = createSemaphore(MAX_CONCURRENT_CASES);
    await Promise.all(
      openedCases.map(async (opened) => {
        const freeSlot = await slots.enter();
        await runSessionCase(context, opened).finally(freeSlot);
      }),
    );
  },
};
