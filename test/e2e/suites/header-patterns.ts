import { setTimeout as sleep } from 'node:timers/promises';
import { deleteCostlyObjects } from '../harness/abandon.ts';
import { expectRunStatus, ROUTE_SETTLE_MS, runActionOnStack } from '../harness/case.ts';
import { createSemaphore } from '../harness/semaphore.ts';
import { type SuiteContext, waitForRouterSamples } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { startUserTraffic, waitUntilAppResponds } from '../harness/traffic.ts';
import { listRouterComponents } from '../stack/routers/index.ts';
import { buildPreviewInputs, PREVIEW_VERSION } from './preview.ts';
import { expectRouterObjectsRestored } from './routers/assertions.ts';
import { getShopHost, type RouterCase, type RouterDataPlane } from './routers/case.ts';
import { ALL_ROUTER_CASES } from './routers/cases/index.ts';
import { installRouterCrds, startDataPlanes } from './routers/definitions.ts';
import { deployRouterCase, snapshotRouterCase } from './routers/open.ts';

const CASE_NAMES = [
  'httproute-traefik',
  'httproute-istio',
  'virtualservice-host',
  'ingressroute',
  'nginx',
  'httpproxy',
  'ingress-nginx',
  'envoy-gateway',
  'skipper',
  'routegroup',
];

interface PatternCase {
  readonly input: 'preview' | 'match';
  readonly header: string;
  readonly pattern: string;
  readonly matching: readonly string[];
  /** A proxy would select these values if it searched, ignored case, lost an escape or ignored the pattern. */
  readonly others: readonly string[];
}

const PATTERN_CASES: readonly PatternCase[] = [
  {
    input: 'match',
    header: 'X-Client',
    pattern: 'prefix Shop/2.1 (beta;',
    matching: ['Shop/2.1 (beta;', 'Shop/2.1 (beta; iOS)'],
    others: ['My Shop/2.1 (beta;', 'Shop/2x1 (beta;', 'shop/2.1 (beta;', 'Shop/2.1', 'always', ''],
  },
  {
    input: 'preview',
    header: 'x-user',
    pattern: 'regex (?i)qa-\\d{2,3}\\b|[\\w-.]+@acme\\.com|a["`\'$\\\\]z',
    matching: ['qa-12', 'QA-123', 'a.b-c@acme.com', 'a"z', 'a`z', "a'z", 'a$z', 'a\\z'],
    others: ['qa-1', 'qa-1234', 'qa-12 x', 'xqa-12', 'qa-dd', 'a@acme.com.example', 'a@acmexcom', 'always', ''],
  },
  {
    input: 'preview',
    header: 'cookie',
    pattern: 'regex (.*; *)?plan=(beta|staff)(;.*)?',
    matching: ['plan=beta', 'a=1; plan=staff; b=2'],
    others: ['myplan=beta', 'plan=betamax', 'plan=BETA'],
  },
];

const STABLE_VERSION = '1.0';
const REQUESTS_PER_VALUE = 5;

/** Pauses a release at weight 0, sends each value, aborts the release, and sends the matching values again. */
const runPatternCase = async (
  context: SuiteContext,
  routerCase: RouterCase,
  plane: RouterDataPlane,
  namespace: string,
  { input, header, pattern, matching, others }: PatternCase,
): Promise<void> => {
  const host = getShopHost(namespace);
  // A route may split its ordinary traffic between stable and a third backend.
  const oldVersions = plane.others === undefined ? [STABLE_VERSION] : [STABLE_VERSION, plane.others.version];
  const expectVersion = async (
    label: string,
    values: readonly string[],
    versions: readonly string[],
  ): Promise<void> => {
    const mismatches = new Set<string>();
    for (const value of values) {
      const sender = plane.sender(host, { [header]: value });
      for (let count = 0; count < REQUESTS_PER_VALUE; count++) {
        const reply = await sender.send();
        if (reply.code !== 200 || !versions.includes(reply.version))
          mismatches.add(`${value}: ${reply.code} ${reply.version}`);
      }
    }
    context.claims.claim(label, mismatches.size === 0, [...mismatches]);
  };
  const shop = await deployRouterCase(context, routerCase, namespace);
  const opened = { routerCase, shop, before: await snapshotRouterCase(context, routerCase, shop) };
  await waitUntilAppResponds(plane.sender(host), plane.others?.version);
  const users = startUserTraffic({ sender: plane.sender(host), rps: 20, seed: `${context.seed} ${namespace}` });
  if (plane.series !== undefined) await waitForRouterSamples(context, plane.series(namespace));
  const inputs = buildPreviewInputs(opened, plane, { input, condition: `header ${header} ${pattern}`, headers: {} });

  const release = await runActionOnStack(context, { ...inputs, until: '0' });
  expectRunStatus(context, release, 'paused', 'paused', 0);
  await expectVersion('matching values get the new version', matching, [PREVIEW_VERSION]);
  await expectVersion('other values get stable', others, oldVersions);

  const { prometheus = '', kubeconfig = '' } = inputs;
  const abort = await runActionOnStack(context, {
    command: 'abort',
    deployment: 'checkout',
    namespace,
    kubeconfig,
    prometheus,
  });
  expectRunStatus(context, abort, 'aborted', 'aborted-by-user', 1);
  await sleep(plane.lagMs ?? ROUTE_SETTLE_MS);
  await expectVersion('matching values get stable after the rollback', matching, oldVersions);
  await users.end();
  const userResults = [...new Set(users.answers.map(({ code, version }) => `${code} ${version}`))];
  context.claims.claim(
    'requests without the header always get stable',
    userResults.toSorted().join() ===
      oldVersions
        .map((version) => `200 ${version}`)
        .toSorted()
        .join(),
    userResults,
  );
  await expectRouterObjectsRestored(context, opened, false);
  await deleteCostlyObjects(context, namespace, routerCase.watched);
};

export const headerPatternsSuite: E2eSuite = {
  name: 'header-patterns',
  title: 'a header prefix or regex selects the same requests on each data plane of the stack',
  // A new Ingress reloads ingress-nginx, which can reset the connections of other suites.
  runsAlone: true,
  releases: 4,
  components: ['meshes', 'routers', ...listRouterComponents(['ingress-nginx', 'envoy-gateway', 'skipper'])],
  run: async (context) => {
    const names = context.only.length > 0 ? context.only : CASE_NAMES;
    const cases = ALL_ROUTER_CASES.filter(({ name }) => names.includes(name));
    await installRouterCrds(context);
    await startDataPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const gate = createSemaphore(4);
    await Promise.all(
      cases.map(async (routerCase) => {
        const { name, plane } = routerCase;
        if (plane === undefined) return;
        const freeSlot = await gate.enter();
        try {
          for (const [index, patternCase] of PATTERN_CASES.entries()) {
            const claim: SuiteContext['claims']['claim'] = (label, holds, measured) =>
              context.claims.claim(`${name}, ${patternCase.header}: ${label}`, holds, measured);
            const caseContext = { ...context, claims: { ...context.claims, claim } };
            await runPatternCase(caseContext, routerCase, plane, `patterns-${name}-${index}`, patternCase);
          }
        } finally {
          freeSlot();
        }
      }),
    );
  },
};
