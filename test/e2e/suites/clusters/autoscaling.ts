import type { RunningAction } from '../../harness/action.ts';
import type { E2eCase } from '../../harness/case.ts';
import { annotateStateWithCommand } from '../../harness/command.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { getCollectionPath } from '../../harness/kinds.ts';
import { apiPaths } from '../../harness/kube.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService } from '../../harness/objects.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  type ClusterSetup,
  type ReleaseSetup,
  runRejectionCase,
  runReleaseCase,
  runReleaseUnderLoad,
} from './case.ts';
import { buildForeignObject } from './surroundings.ts';

const INITIAL_REPLICAS = 3;
const RAISED_REPLICAS = 5;
const KEDA_PAUSED_ANNOTATION = 'autoscaling.keda.sh/paused';
const KEDA_PAUSED_REPLICAS_ANNOTATION = 'autoscaling.keda.sh/paused-replicas';

const buildHpa = (namespace: string, spec: object = {}, name = 'checkout'): KubeObject =>
  buildForeignObject(
    'autoscaling/v2',
    'HorizontalPodAutoscaler',
    { name, namespace, annotations: { team: 'shop' } },
    {
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
        minReplicas: 1,
        maxReplicas: 8,
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } },
        ],
        behavior: { scaleDown: { stabilizationWindowSeconds: 0 } },
        ...spec,
      },
    },
  );

const buildScaledObject = (namespace: string, annotations: Record<string, string>): KubeObject =>
  buildForeignObject(
    'keda.sh/v1alpha1',
    'ScaledObject',
    { name: 'checkout', namespace, annotations },
    {
      spec: { scaleTargetRef: { name: 'checkout' }, minReplicaCount: 1, triggers: [] },
    },
  );

/** The replica counts and HPA bounds that watches saw during the rollout. */
interface ScalingHistory {
  readonly sizes: number[];
  readonly ready: number[];
  readonly minimums: number[];
  readonly maximums: number[];
  /** The `minReplicas` values of the canary's copy of the HPA. */
  readonly copies: number[];
}

const createScalingHistory = (): ScalingHistory => ({ sizes: [], ready: [], minimums: [], maximums: [], copies: [] });

const recordScalingHistory = async (
  { kube, namespace }: ClusterCaseContext,
  history: ScalingHistory,
  action: RunningAction,
): Promise<void> => {
  const autoscalers = getCollectionPath('HorizontalPodAutoscaler', namespace);
  const stops = await Promise.all([
    kube.watch(apiPaths.deployments(namespace), 'checkout', (object) => {
      history.sizes.push(getNumberAtPath(object, 'spec', 'replicas'));
      history.ready.push(getNumberAtPath(object, 'status', 'readyReplicas'));
    }),
    kube.watch(autoscalers, 'checkout', (object) => {
      history.minimums.push(getNumberAtPath(object, 'spec', 'minReplicas'));
      history.maximums.push(getNumberAtPath(object, 'spec', 'maxReplicas'));
    }),
    kube.watch(autoscalers, 'checkout-canary', (object, type) => {
      if (type !== 'DELETED') history.copies.push(getNumberAtPath(object, 'spec', 'minReplicas'));
    }),
  ]);
  await action.done;
  for (const stop of stops) stop();
};

/** The replicas that the full load needs: stable's pods for its half, plus the canary's pods for the other half. */
const FULL_LOAD_REPLICAS = RAISED_REPLICAS + Math.ceil(INITIAL_REPLICAS / 2);

/**
 * Simulates more load by scaling stable up once the canary has half of the traffic, because the stack serves no
 * resource metrics. Promotes only after the canary's HPA has followed, however long stable's new pods take.
 */
const simulateLoadIncrease = async (
  { kube, namespace }: ClusterCaseContext,
  { copies }: ScalingHistory,
): Promise<void> => {
  await kube.until('a canary weight of 50%', async () => {
    const route = await kube.get(`${apiPaths.httpRoutes(namespace)}/checkout`);
    const [rule] = getArrayAtPath(route, 'spec', 'rules');
    return getNumberAtPath(getArrayAtPath(rule, 'backendRefs')[1], 'weight') === 50;
  });
  await kube.merge(`${apiPaths.deployments(namespace)}/checkout`, { spec: { replicas: RAISED_REPLICAS } });
  await kube.until("the canary HPA's minReplicas to reach half of the full load's pods", async () =>
    copies.includes(Math.ceil(FULL_LOAD_REPLICAS / 2)),
  );
  await annotateStateWithCommand(kube, namespace, 'promote');
};

const expectMinReplicasHeld = ({ claims }: ClusterCaseContext, { minimums, sizes, ready }: ScalingHistory): void => {
  const distinctMinimums = [...new Set(minimums)];
  claims.claim(
    "the HPA's minReplicas is pinned to stable's initial replica count",
    distinctMinimums.includes(INITIAL_REPLICAS),
    `minReplicas was ${distinctMinimums.join(', ')}`,
  );
  const fewestPods = Math.min(...sizes, ...ready);
  claims.claim(
    'stable never has fewer pods than at the start',
    fewestPods >= INITIAL_REPLICAS,
    `at least ${fewestPods} pods`,
  );
};

const HPA_DESCRIPTION = 'an HPA on stable (min 1, max 8) without resource metrics, so it only enforces its bounds';

const runHpaPromotion = async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const history = createScalingHistory();
  const { outcome } = await runReleaseUnderLoad(context, {
    foreign: [buildHpa(context.namespace)],
    version: '2.0',
    expect: 'promoted',
    behaviour: 'pins minReplicas, copies the HPA for the canary, and then restores minReplicas',
    // This case also changes stable's replica count.
    onlyImage: false,
    inputs: { interval: '60s' },
    duringRelease: async (_opened, action) => {
      await Promise.all([recordScalingHistory(context, history, action), simulateLoadIncrease(context, history)]);
    },
  });
  expectMinReplicasHeld(context, history);
  const canaryMinimums = [...new Set(history.copies)];
  context.claims.claim(
    "the canary HPA's minReplicas follows the weight, stable's scale-up and the promotion",
    // A poll may or may not see 3, which is half of stable while it grows from 5 pods to 7.
    ['1,2,3,4,7', '1,2,4,7'].includes(canaryMinimums.join()),
    `minReplicas was ${canaryMinimums.join(', ')}`,
  );
  const stable = await context.kube.get(`${apiPaths.deployments(context.namespace)}/checkout`);
  const [container] = getArrayAtPath(stable, 'spec', 'template', 'spec', 'containers');
  const stableDescription = `${getStringAtPath(container, 'image')} with ${getNumberAtPath(stable, 'spec', 'replicas')} pods`;
  context.claims.claim(
    'stable has the new image, and enough pods for the full load',
    stableDescription.endsWith(`:2.0 with ${FULL_LOAD_REPLICAS} pods`),
    stableDescription,
  );
  return outcome;
};

const runHpaRollback = async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const history = createScalingHistory();
  const { outcome } = await runReleaseUnderLoad(context, {
    foreign: [buildHpa(context.namespace)],
    version: '2.0-bad',
    expect: 'rolled-back',
    behaviour: 'pins minReplicas, and then restores it',
    inputs: { interval: '60s' },
    duringRelease: (_opened, action) => recordScalingHistory(context, history, action),
  });
  expectMinReplicasHeld(context, history);
  return outcome;
};

const runHpaWithReplicasRouter = async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace } = context;
  const history = createScalingHistory();
  const { outcome } = await runReleaseUnderLoad(context, {
    foreign: [buildHpa(namespace)],
    objects: [
      buildAppDeployment({ namespace, name: 'checkout', version: '1.0', labels: { app: 'checkout', track: 'stable' } }),
      buildHttpService(namespace, 'checkout'),
      buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
    ],
    version: '2.0',
    expect: 'promoted',
    behaviour: 'pins minReplicas and maxReplicas',
    text: 'does not autoscale until the rollout ends',
    inputs: { route: 'replicas', weights: '25' },
    duringRelease: (_opened, action) => recordScalingHistory(context, history, action),
  });
  expectMinReplicasHeld(context, history);
  const isMaximumHeld = history.maximums.includes(INITIAL_REPLICAS);
  context.claims.claim(
    "the HPA's maxReplicas is pinned to stable's initial replica count",
    isMaximumHeld,
    `maxReplicas was ${[...new Set(history.maximums)].join(', ')}`,
  );
  return outcome;
};

const createKedaCaseRunner =
  (version: string, expect: ReleaseSetup['expect']) =>
  async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
    const { kube, namespace, claims } = context;
    const pausedValues: string[] = [];
    const watchPausedAnnotation = async (_opened: E2eCase, action: RunningAction): Promise<void> => {
      const stop = await kube.watch(getCollectionPath('ScaledObject', namespace), 'checkout', ({ metadata }) => {
        pausedValues.push(metadata.annotations?.[KEDA_PAUSED_ANNOTATION] ?? 'absent');
      });
      await action.done;
      stop();
    };
    const { outcome } = await runReleaseUnderLoad(context, {
      foreign: [buildScaledObject(namespace, { team: 'shop' })],
      version,
      expect,
      behaviour: 'pauses KEDA with its annotation during the rollout',
      text: 'does not autoscale until the rollout ends',
      ...(expect === 'rolled-back' ? { inputs: { interval: '60s' } } : {}),
      duringRelease: watchPausedAnnotation,
    });
    const transitions = pausedValues.filter((value, index) => value !== pausedValues[index - 1]).join(', ');
    claims.claim(
      'KEDA is paused during the rollout, and unpaused afterwards',
      /^(absent, )?true, absent$/.test(transitions),
      transitions,
    );
    return outcome;
  };

const runVpaCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runReleaseCase(context, {
    foreign: [
      buildForeignObject(
        'autoscaling.k8s.io/v1',
        'VerticalPodAutoscaler',
        { name: 'checkout', namespace: context.namespace },
        {
          spec: {
            targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
            updatePolicy: { updateMode: 'Recreate' },
          },
        },
      ),
    ],
    version: '2.0',
    expect: 'promoted',
    behaviour: 'warns that the VPA may restart pods, and resizes only stable',
    text: 'updateMode Recreate',
  });

const createAutoscalerRejectionRunner =
  (buildAutoscalers: (namespace: string) => NonNullable<ClusterSetup['foreign']>, text: string) =>
  (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
    runRejectionCase(context, { foreign: buildAutoscalers(context.namespace), reasonCode: 'autoscaler', text });

export const autoscalingCases: readonly ClusterCase[] = [
  {
    check: 'autoscaling',
    name: 'hpa-good',
    description: `${HPA_DESCRIPTION}; scaling stable from 3 to 5 simulates more load`,
    isShort: true,
    run: runHpaPromotion,
  },
  { check: 'autoscaling', name: 'hpa-bad', description: HPA_DESCRIPTION, run: runHpaRollback },
  {
    check: 'autoscaling',
    name: 'hpa-replicas',
    description: `${HPA_DESCRIPTION}, with route: replicas`,
    run: runHpaWithReplicasRouter,
  },
  {
    check: 'autoscaling',
    name: 'hpa-two',
    description: 'two HPAs on stable',
    run: createAutoscalerRejectionRunner(
      (namespace) => [buildHpa(namespace), buildHpa(namespace, {}, 'second')],
      'Several autoscalers target Deployment',
    ),
  },
  {
    check: 'autoscaling',
    name: 'hpa-on-canary',
    description: "an HPA that targets a Deployment with the canary's name",
    run: createAutoscalerRejectionRunner(
      (namespace) => [
        buildHpa(
          namespace,
          { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout-canary' } },
          'theirs',
        ),
      ],
      '[autoscaler-on-canary]',
    ),
  },
  {
    check: 'autoscaling',
    name: 'scaled-object-good',
    description: 'a KEDA ScaledObject on stable (stub CRD; KEDA is not running)',
    run: createKedaCaseRunner('2.0', 'promoted'),
  },
  {
    check: 'autoscaling',
    name: 'scaled-object-bad',
    description: 'a KEDA ScaledObject on stable (stub CRD; KEDA is not running)',
    run: createKedaCaseRunner('2.0-bad', 'rolled-back'),
  },
  {
    check: 'autoscaling',
    name: 'scaled-object-elsewhere',
    description: 'a KEDA ScaledObject that is paused at 1 pod, while stable has 3',
    run: createAutoscalerRejectionRunner(
      (namespace) => [buildScaledObject(namespace, { [KEDA_PAUSED_REPLICAS_ANNOTATION]: '1' })],
      'KEDA is about to scale it',
    ),
  },
  {
    check: 'vertical-autoscaler',
    name: 'vpa',
    description: 'a VerticalPodAutoscaler on stable that restarts pods (stub CRD)',
    run: runVpaCase,
  },
];
