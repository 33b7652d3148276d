import type { KubeObject } from '../../harness/json.ts';
import { admissionCases } from './admission.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  runAllowedReleaseCase,
  runRejectionCase,
  runReleaseCase,
} from './case.ts';
import {
  buildCheckoutServiceAndRoute,
  buildCheckoutWithOverrides,
  buildShopWithOverrides,
  type DeploymentOverrides,
  type SpecFields,
} from './stable-shape.ts';
import { buildForeignObject } from './surroundings.ts';

const RECREATE_STRATEGY: DeploymentOverrides = { spec: { strategy: { type: 'Recreate' } } };
const ALL_PODS_UNAVAILABLE: DeploymentOverrides = {
  spec: { strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '100%', maxSurge: 0 } } },
};

const ONLY_POD_UNAVAILABLE: DeploymentOverrides = {
  replicas: 1,
  spec: { strategy: { rollingUpdate: { maxUnavailable: 1 } } },
};

const createUnsafeStrategyRunner =
  (overrides: DeploymentOverrides, text: string, allow?: string) =>
  (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
    runRejectionCase(context, {
      objects: buildShopWithOverrides(context.namespace, overrides),
      reasonCode: 'unsafe-strategy',
      text,
      ...(allow === undefined ? {} : { allow }),
    });

/**
 * Creates a runner that allows the unsafe strategy and releases under load. Stable goes down while the canary serves
 * all traffic.
 */
const createAllowedStrategyRunner =
  (overrides: DeploymentOverrides, allow: string) =>
  (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
    runAllowedReleaseCase(context, allow, {
      objects: buildShopWithOverrides(context.namespace, overrides),
      version: '2.0',
      expect: 'promoted',
      behaviour: 'updates stable while the canary has all traffic',
      text: `(allowed by \`allow: ${allow}\`)`,
    });

const runRecreateAtLastStepCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runRejectionCase(context, {
    objects: buildShopWithOverrides(context.namespace, RECREATE_STRATEGY),
    reasonCode: 'unsafe-strategy',
    text: 'uses the Recreate strategy',
    inputs: { 'promote-at': 'last-step', allow: 'Recreate' },
  });

const createMinReadySecondsRunner =
  (version: string, expect: 'promoted' | 'rolled-back') =>
  (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
    runReleaseCase(context, {
      objects: buildShopWithOverrides(context.namespace, { spec: { minReadySeconds: 4 } }),
      version,
      expect,
      behaviour: 'counts pods only when they are available',
      inputs: expect === 'promoted' ? {} : { interval: '20s' },
    });

const runMinReadySecondsTooLongCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runRejectionCase(context, {
    objects: buildShopWithOverrides(context.namespace, { spec: { minReadySeconds: 5 } }),
    reasonCode: 'unsafe-strategy',
    text: 'minReadySeconds is 5s, and `ready-timeout` is 5s',
    inputs: { 'ready-timeout': '5s' },
  });

const buildVolumeAndClaim = (namespace: string, accessMode: string): readonly KubeObject[] => {
  const resources = { storage: '1Gi' };
  const spec = { accessModes: [accessMode], storageClassName: '' };
  return [
    buildForeignObject(
      'v1',
      'PersistentVolume',
      { name: namespace },
      {
        spec: {
          ...spec,
          capacity: resources,
          claimRef: { namespace, name: 'data' },
          csi: { driver: 'csi.example.com', volumeHandle: namespace },
        },
      },
    ),
    buildForeignObject(
      'v1',
      'PersistentVolumeClaim',
      { name: 'data', namespace },
      { spec: { ...spec, volumeName: namespace, resources: { requests: resources } } },
    ),
  ];
};

const createVolumeRejectionRunner =
  (accessMode: string, allow?: string) =>
  (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
    runRejectionCase(context, {
      foreign: buildVolumeAndClaim(context.namespace, accessMode),
      objects: buildShopWithOverrides(context.namespace, {
        replicas: 1,
        podSpec: { volumes: [{ name: 'cache', persistentVolumeClaim: { claimName: 'data' } }] },
      }),
      reasonCode: 'unsafe-strategy',
      text: `PersistentVolumeClaim ${context.namespace}/data is ${accessMode}`,
      ...(allow === undefined ? {} : { allow }),
    });

const HOST_PORT_OVERRIDES: DeploymentOverrides = {
  replicas: 2,
  container: { ports: [{ name: 'http', containerPort: 8080, hostPort: 18_080 }] },
};

const runNoReadinessProbeCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runReleaseCase(context, {
    objects: buildShopWithOverrides(context.namespace, { container: { readinessProbe: undefined } }),
    version: '2.0',
    expect: 'promoted',
    behaviour: 'warns',
    text: 'has no readinessProbe',
  });

const runStatefulSetCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace } = context;
  const { spec, metadata } = buildCheckoutWithOverrides(namespace, { replicas: 1 });
  const statefulSetSpec = { ...(spec as SpecFields), serviceName: 'checkout' };
  return runRejectionCase(context, {
    objects: [
      buildForeignObject('apps/v1', 'StatefulSet', metadata, { spec: statefulSetSpec }),
      ...buildCheckoutServiceAndRoute(namespace),
    ],
    reasonCode: 'deployment-not-found',
    text: 'checkout is a StatefulSet; only Deployments can be rolled out',
    behaviour: 'rejects the release, and reports that it is a StatefulSet',
  });
};

export const workloadCases: readonly ClusterCase[] = [
  {
    check: 'strategy',
    name: 'recreate',
    description: 'stable with the Recreate strategy',
    run: createUnsafeStrategyRunner(RECREATE_STRATEGY, 'uses the Recreate strategy', 'Recreate'),
  },
  {
    check: 'strategy',
    name: 'recreate-allowed',
    description: 'stable with the Recreate strategy',
    run: createAllowedStrategyRunner(RECREATE_STRATEGY, 'Recreate'),
  },
  {
    check: 'strategy',
    name: 'recreate-in-place',
    description: 'stable with the Recreate strategy, and `promote-at: last-step`',
    run: runRecreateAtLastStepCase,
  },
  {
    check: 'strategy',
    name: 'max-unavailable',
    description: 'maxUnavailable: 100%',
    run: createUnsafeStrategyRunner(
      ALL_PODS_UNAVAILABLE,
      'allows all 3 pods to be unavailable during an update',
      'maxUnavailable',
    ),
  },
  {
    check: 'strategy',
    name: 'max-unavailable-allowed',
    description: 'maxUnavailable: 100%',
    run: createAllowedStrategyRunner(ALL_PODS_UNAVAILABLE, 'maxUnavailable'),
  },
  {
    check: 'strategy',
    name: 'max-unavailable-by-pods',
    description: 'one pod, maxUnavailable: 1, with route: replicas',
    run: (context) =>
      runReleaseCase(context, {
        objects: buildShopWithOverrides(context.namespace, ONLY_POD_UNAVAILABLE),
        version: '2.0',
        expect: 'promoted',
        behaviour: "warns, and updates stable while the canary's pod serves",
        text: 'may be the only ones serving',
        inputs: { route: 'replicas' },
      }),
  },
  {
    check: 'strategy',
    name: 'min-ready-good',
    description: 'minReadySeconds: 4',
    run: createMinReadySecondsRunner('2.0', 'promoted'),
  },
  {
    check: 'strategy',
    name: 'min-ready-bad',
    description: 'minReadySeconds: 4, and a bad version',
    run: createMinReadySecondsRunner('2.0-bad50', 'rolled-back'),
  },
  {
    check: 'strategy',
    name: 'min-ready-too-long',
    description: 'minReadySeconds as long as `ready-timeout`',
    run: runMinReadySecondsTooLongCase,
  },
  {
    check: 'strategy',
    name: 'stateful-set',
    description: 'a StatefulSet with the given name, and no Deployment',
    run: runStatefulSetCase,
  },
  {
    check: 'volumes',
    name: 'volume-rwo',
    description: 'stable mounts a ReadWriteOnce claim',
    run: createVolumeRejectionRunner('ReadWriteOnce', 'PersistentVolumeClaim/data'),
  },
  {
    check: 'volumes',
    name: 'volume-rwop',
    description: 'stable mounts a ReadWriteOncePod claim',
    needs: 'ReadWriteOncePod',
    run: createVolumeRejectionRunner('ReadWriteOncePod'),
  },
  {
    check: 'host-ports',
    name: 'host-port',
    description: 'two pods with a hostPort, on two nodes',
    run: createUnsafeStrategyRunner(HOST_PORT_OVERRIDES, 'needs 5 nodes, and the cluster has 2 eligible', 'hostPort'),
  },
  {
    check: 'readiness-probe',
    name: 'no-readiness-probe',
    description: 'a container without a readiness probe',
    run: runNoReadinessProbeCase,
  },
  ...admissionCases,
];
