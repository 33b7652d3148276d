import { setTimeout as sleep } from 'node:timers/promises';
import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { apiPaths } from '../../harness/kube.ts';
import { buildAppHttpRoute, buildHttpService } from '../../harness/objects.ts';
import type { E2eShop } from '../../harness/shop.ts';
import {
  countLostRequests,
  createGatewayHttpSender,
  formatLostRequests,
  startUserTraffic,
  waitUntilAppResponds,
} from '../../harness/traffic.ts';
import type { RequestSender } from '../../stack/senders.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  type ReleaseSetup,
  runRejectionCase,
  runReleaseUnderLoad,
} from './case.ts';
import { buildForeignObject, buildStandardShopObjects } from './surroundings.ts';

/** Returns the host of a second route to the same Service. */
const getAdminHost = (namespace: string): string => `admin.${namespace}.example`;

const buildAdminRoute = (namespace: string): KubeObject => {
  const route = buildAppHttpRoute(namespace, 'admin', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  return { ...route, spec: { ...(route.spec as object), hostnames: [getAdminHost(namespace)] } } as KubeObject;
};

const buildShopWithAdminRoute = (namespace: string): readonly KubeObject[] => [
  ...buildStandardShopObjects(namespace),
  buildAdminRoute(namespace),
];

/** Creates a sender that alternates between the shop's host and the admin host. */
const createTwoHostSender = ({ host, namespace }: E2eShop): RequestSender => {
  const senders = [createGatewayHttpSender(host), createGatewayHttpSender(getAdminHost(namespace))] as const;
  let requestCount = 0;
  return {
    send: () => senders[requestCount++ % 2 === 0 ? 0 : 1].send(),
    close: () => {
      for (const sender of senders) sender.close();
    },
  };
};

const runReleaseForOutcome = async (context: ClusterCaseContext, setup: ReleaseSetup): Promise<ClusterCaseOutcome> =>
  (await runReleaseUnderLoad(context, setup)).outcome;

/** Requests through a route that `route` does not name are counted in the report, and none of them is lost. */
const runUnnamedRouteCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runReleaseForOutcome(context, {
    objects: buildShopWithAdminRoute(context.namespace),
    version: '2.0',
    expect: 'promoted',
    behaviour: 'warns, measures the traffic that bypasses the route, and reports "all traffic on the route"',
    inputs: { route: 'httproute/checkout', interval: '6s' },
    text: [
      "HTTPRoute admin also sends traffic to stable's pods",
      'requests/s bypassed the route and reached stable',
      'The new version serves all traffic on the route',
    ],
    duringRelease: async (_, action) => {
      const sender = createGatewayHttpSender(getAdminHost(context.namespace));
      await waitUntilAppResponds(sender);
      const adminTraffic = startUserTraffic({ sender, rps: 100, seed: `${context.seed} admin` });
      await action.done;
      const report = await adminTraffic.end();
      context.claims.claim(
        'no request through the second route is lost',
        countLostRequests(report) === 0,
        formatLostRequests(report),
      );
    },
  });

/**
 * Builds a Traefik IngressRoute for the admin host. The kind belongs to a different router than the shop's HTTPRoute.
 */
const buildAdminIngressRoute = (namespace: string): KubeObject =>
  buildForeignObject(
    'traefik.io/v1alpha1',
    'IngressRoute',
    { name: 'admin', namespace },
    {
      spec: {
        entryPoints: ['web'],
        routes: [
          {
            kind: 'Rule',
            match: `Host(\`${getAdminHost(namespace)}\`)`,
            services: [{ name: 'checkout', port: 80 }],
          },
        ],
      },
    },
  );

/** Returns the epoch ms at which stable got the new version, or null if the action ended first. */
const waitForStableUpdate = async (
  { kube, namespace }: ClusterCaseContext,
  done: Promise<unknown>,
): Promise<number | null> => {
  let isOver = false;
  void done.finally(() => {
    isOver = true;
  });
  while (!isOver) {
    const polledAt = Date.now();
    const stable = await kube.get(`${apiPaths.deployments(namespace)}/checkout`);
    const [container] = getArrayAtPath(stable, 'spec', 'template', 'spec', 'containers');
    if (getStringAtPath(container, 'image').endsWith(':2.0')) return polledAt;
    await sleep(50);
  }
  return null;
};

/**
 * The action warns about traffic through another router's kind. That traffic gets the old version until stable is
 * updated.
 */
const runIngressRouteBypassCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runReleaseForOutcome(context, {
    foreign: [buildAdminIngressRoute(context.namespace)],
    version: '2.0',
    expect: 'promoted',
    behaviour: 'warns, and reports "all traffic on the route"',
    inputs: { route: 'httproute/checkout' },
    text: ["IngressRoute admin also sends traffic to stable's pods", 'The new version serves all traffic on the route'],
    duringRelease: async (_, action) => {
      const sender = createGatewayHttpSender(getAdminHost(context.namespace));
      await waitUntilAppResponds(sender);
      const adminTraffic = startUserTraffic({ sender, rps: 50, seed: `${context.seed} admin` });
      const stableUpdatedAt = await waitForStableUpdate(context, action.done);
      await action.done;
      const report = await adminTraffic.end();
      const responsesBeforeUpdate = adminTraffic.answers.filter(
        ({ endedAt }) => stableUpdatedAt !== null && endedAt < stableUpdatedAt,
      );
      const newVersionCount = responsesBeforeUpdate.filter(({ version }) => version === '2.0').length;
      const isOnlyOldVersion = responsesBeforeUpdate.length > 0 && newVersionCount === 0;
      context.claims.claim(
        'requests through the IngressRoute get the old version until stable is updated',
        isOnlyOldVersion,
        `${newVersionCount} of ${responsesBeforeUpdate.length} responses came from the new version`,
      );
      context.claims.claim(
        'no request through the IngressRoute is lost',
        countLostRequests(report) === 0,
        formatLostRequests(report),
      );
    },
  });

const runAmbiguousRouteCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runRejectionCase(context, {
    objects: buildShopWithAdminRoute(context.namespace),
    reasonCode: 'ambiguous-route',
    text: ['httproute/admin', 'httproute/checkout', 'route: |'],
  });

const BOTH_ROUTES = 'httproute/checkout\nhttproute/admin';

const createBothRoutesRunner = (version: string, expect: ReleaseSetup['expect']) => (context: ClusterCaseContext) =>
  runReleaseForOutcome(context, {
    objects: buildShopWithAdminRoute(context.namespace),
    version,
    expect,
    behaviour: 'shifts both routes in order, and returns both to stable at once',
    inputs: { route: BOTH_ROUTES, weights: '20, 50' },
    sender: createTwoHostSender,
  });

const buildInternalServiceAndIngress = (namespace: string): readonly KubeObject[] => [
  { ...buildHttpService(namespace, 'checkout-internal', { app: 'checkout' }) },
  buildForeignObject(
    'networking.k8s.io/v1',
    'Ingress',
    { name: 'checkout', namespace },
    {
      spec: { defaultBackend: { service: { name: 'checkout-internal', port: { number: 80 } } } },
    },
  ),
];

const runServiceAndIngressBypassCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runReleaseForOutcome(context, {
    foreign: buildInternalServiceAndIngress(context.namespace),
    version: '2.0',
    expect: 'promoted',
    behaviour: 'warns, and reports "all traffic on the route"',
    inputs: { service: 'checkout' },
    text: [
      "Service checkout-internal selects stable's pods in addition to Service checkout",
      "Ingress checkout sends traffic to stable's pods, bypassing the route",
      'The new version serves all traffic on the route',
    ],
  });

// --- promote-at: last-step ------------------------------------------------------

interface PodCountExtremes {
  /**
   * The fewest ready stable pods. The next two fields are the most pods of both versions together, and the most canary
   * pods.
   */
  minStablePods: number;
  maxPods: number;
  maxCanaryPods: number;
}

const isPodOwnedBy = (pod: KubeObject, owner: string): boolean =>
  getStringAtPath(pod, 'metadata', 'name').startsWith(`${owner}-`);

const isPodReady = (pod: KubeObject): boolean =>
  getArrayAtPath(pod, 'status', 'conditions').some(
    (condition) => getStringAtPath(condition, 'type') === 'Ready' && getStringAtPath(condition, 'status') === 'True',
  );

const recordPodCounts = async ({ kube, namespace }: ClusterCaseContext, extremes: PodCountExtremes): Promise<void> => {
  const pods = (await kube.list(apiPaths.pods(namespace))).filter(
    ({ metadata }) => !('deletionTimestamp' in metadata) && metadata.name.startsWith('checkout-'),
  );
  const canary = pods.filter((pod) => isPodOwnedBy(pod, 'checkout-canary'));
  const stable = pods.filter((pod) => !canary.includes(pod) && isPodReady(pod));
  extremes.minStablePods = Math.min(extremes.minStablePods, stable.length);
  extremes.maxPods = Math.max(extremes.maxPods, pods.length);
  extremes.maxCanaryPods = Math.max(extremes.maxCanaryPods, canary.length);
};

const REPLICAS = 4;

const createLastStepPromotionRunner =
  (version: string, expect: ReleaseSetup['expect']) => async (context: ClusterCaseContext) => {
    const { claims, kube, namespace } = context;
    const extremes: PodCountExtremes = { minStablePods: REPLICAS, maxPods: 0, maxCanaryPods: 0 };
    const objects = buildStandardShopObjects(namespace).map((object) =>
      object.kind === 'Deployment'
        ? ({ ...object, spec: { ...(object.spec as object), replicas: REPLICAS } } as KubeObject)
        : object,
    );
    let maxUnavailable = 0;
    const { outcome, run } = await runReleaseUnderLoad(context, {
      objects,
      version,
      expect,
      behaviour: 'updates stable in place at the last weight, without a second full set of pods',
      inputs: { 'promote-at': 'last-step', weights: '25, 50' },
      duringRelease: async (_, action) => {
        const stable = await kube.get(`${apiPaths.deployments(namespace)}/checkout`);
        // `maxUnavailable` defaults to 25% of the four replicas:
        // https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#max-unavailable
        maxUnavailable = Math.floor(getNumberAtPath(stable, 'spec', 'replicas') / 4);
        let isOver = false;
        void action.done.finally(() => {
          isOver = true;
        });
        while (!isOver) {
          await recordPodCounts(context, extremes);
          await sleep(100);
        }
      },
    });
    const minReadyPods = REPLICAS - maxUnavailable;
    claims.claim(
      `stable has at least ${minReadyPods} ready pods throughout`,
      extremes.minStablePods >= minReadyPods,
      extremes,
    );
    claims.claim(
      'the canary has no more pods than its last weight needs',
      extremes.maxCanaryPods <= REPLICAS / 2,
      extremes,
    );
    const peak = `at most ${extremes.maxPods} pods, stable never below ${extremes.minStablePods} of ${REPLICAS}`;
    claims.note('peak pods', peak);
    const isUpdateLogged = run.log.includes('in place, with the canary at 50%');
    claims.claim(
      "the log reports stable's in-place update at 50% for a promotion, and not for a rollback",
      isUpdateLogged === (expect === 'promoted'),
      isUpdateLogged ? 'reported' : 'not reported',
    );
    return { ...outcome, outcome: `${outcome.outcome}; ${peak}` };
  };

export const bypassAndCapacityCases: readonly ClusterCase[] = [
  {
    check: 'other-paths',
    name: 'route-not-named',
    description: 'a second HTTPRoute to the Service that `route` does not list, with 100 requests/s',
    run: runUnnamedRouteCase,
  },
  {
    check: 'other-paths',
    name: 'other-kind',
    description: 'an IngressRoute and an HTTPRoute to the same Service, with 50 requests/s on the IngressRoute',
    run: runIngressRouteBypassCase,
  },
  {
    check: 'other-paths',
    name: 'routes-none-named',
    description: 'two HTTPRoutes to the Service, and no `route` input',
    run: runAmbiguousRouteCase,
  },
  {
    check: 'other-paths',
    name: 'routes-named-good',
    description: 'two HTTPRoutes to the Service, both listed in `route`, with traffic on both',
    run: createBothRoutesRunner('2.0', 'promoted'),
  },
  {
    check: 'other-paths',
    name: 'routes-named-bad',
    description: 'two HTTPRoutes to the Service, both listed in `route`, and a bad version',
    run: createBothRoutesRunner('2.0-bad50', 'rolled-back'),
  },
  {
    check: 'other-paths',
    name: 'service-and-ingress',
    description: "a second Service that selects stable's pods, and an Ingress to it",
    run: runServiceAndIngressBypassCase,
  },
  {
    check: 'capacity',
    name: 'last-step-good',
    description: 'no room for a second full set of pods: `promote-at: last-step`',
    run: createLastStepPromotionRunner('2.0', 'promoted'),
  },
  {
    check: 'capacity',
    name: 'last-step-bad',
    description: '`promote-at: last-step`, and a bad version',
    run: createLastStepPromotionRunner('2.0-bad50', 'rolled-back'),
  },
];
