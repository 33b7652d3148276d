import { isDeepStrictEqual } from 'node:util';
import { startAction } from '../../harness/action.ts';
import { readAuditEvents, selectWriteEvents } from '../../harness/audit.ts';
import { expectRunStatus } from '../../harness/case.ts';
import { getStringAtPath, getValueAtPath, type KubeObject } from '../../harness/json.ts';
import { getCollectionPath } from '../../harness/kinds.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../../harness/objects.ts';
import { buildShortReleaseInputs, deployShop } from '../../harness/shop.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  runRejectionCase,
  runReleaseCase,
  runReleaseUnderLoad,
} from './case.ts';
import { buildCheckoutWithOverrides, type DeploymentOverrides } from './stable-shape.ts';

const MANIFEST_FILE = 'checkout.yaml';
const CONFIG_MAP_NAME = 'checkout-config-7g2k';

const buildLevelConfigMap = (namespace: string, name = CONFIG_MAP_NAME, level = 'info'): KubeObject =>
  ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, data: { LEVEL: level } }) as KubeObject;

/**
 * Builds a Deployment manifest as people write it, without the API server's defaults. It changes `env` and `resources`
 * as well as the image.
 */
const buildDeploymentManifest = (namespace: string, version: string): object => {
  const { spec, ...rest } = buildAppDeployment({ namespace, name: 'checkout', version });
  const podSpec = getValueAtPath(spec, 'template', 'spec') as Readonly<Record<string, unknown>>;
  const [container] = podSpec['containers'] as readonly Readonly<Record<string, unknown>>[];
  const env = [
    { name: 'REGION', value: 'eu' },
    { name: 'LEVEL', valueFrom: { configMapKeyRef: { name: CONFIG_MAP_NAME, key: 'LEVEL' } } },
  ];
  const resources = { requests: { cpu: '10m', memory: '16Mi' } };
  const template = {
    metadata: getValueAtPath(spec, 'template', 'metadata'),
    spec: { ...podSpec, containers: [{ ...container, env, resources }] },
  };
  return { ...rest, spec: { ...(spec as object), template } };
};

const toYamlDocuments = (...documents: readonly object[]): string =>
  documents.map((document) => JSON.stringify(document, null, 2)).join('\n---\n');

const buildManifestFiles = (namespace: string, version: string): Readonly<Record<string, string>> => ({
  [MANIFEST_FILE]: toYamlDocuments(
    buildLevelConfigMap(namespace),
    buildHttpService(namespace, 'checkout'),
    buildDeploymentManifest(namespace, version),
  ),
});

const runManifestPromotion = async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { outcome, opened } = await runReleaseUnderLoad(context, {
    version: '2.0',
    expect: 'promoted',
    behaviour: 'releases the whole pod template',
    foreign: [buildLevelConfigMap(context.namespace)],
    files: buildManifestFiles(context.namespace, '2.0'),
    inputs: { image: '', manifest: MANIFEST_FILE },
    onlyImage: false,
  });
  const { namespace } = opened.shop;
  const [stable] = await context.kube.list(getCollectionPath('Deployment', namespace));
  const container = getValueAtPath(stable, 'spec', 'template', 'spec', 'containers', 0);
  const expectedContainer = getValueAtPath(
    buildDeploymentManifest(namespace, '2.0'),
    'spec',
    'template',
    'spec',
    'containers',
    0,
  );
  const fields = ['image', 'env', 'resources'] as const;
  const matchingFields = fields.filter((field) =>
    isDeepStrictEqual(getValueAtPath(container, field), getValueAtPath(expectedContainer, field)),
  );
  context.claims.claim(
    "stable's container has the image, env and resources from the manifest",
    matchingFields.length === fields.length,
    matchingFields,
  );
  return outcome;
};

/** The manifest has a placeholder for the image tag, and the `image` input supplies the real image. */
const runManifestRollback = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runReleaseCase(context, {
    version: '2.0-bad50',
    expect: 'rolled-back',
    behaviour: 'releases the whole pod template, with the image from the `image` input',
    foreign: [buildLevelConfigMap(context.namespace)],
    files: buildManifestFiles(context.namespace, 'IMAGE_TAG'),
    inputs: { manifest: MANIFEST_FILE, interval: '20s' },
  });

const runMissingConfigMapCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runRejectionCase(context, {
    reasonCode: 'invalid-config',
    text: [`ConfigMap ${context.namespace}/${CONFIG_MAP_NAME} does not exist`, 'Did you mean checkout-config-9x4m?'],
    foreign: [buildLevelConfigMap(context.namespace, 'checkout-config-9x4m')],
    files: { [MANIFEST_FILE]: toYamlDocuments(buildDeploymentManifest(context.namespace, '2.0')) },
    inputs: { image: '', manifest: MANIFEST_FILE },
  });

const runChangedSelectorCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace } = context;
  const labels = { app: 'checkout', tier: 'web' };
  return runRejectionCase(context, {
    reasonCode: 'invalid-config',
    text: 'selectors are immutable',
    files: {
      [MANIFEST_FILE]: toYamlDocuments(buildAppDeployment({ namespace, name: 'checkout', version: '2.0', labels })),
    },
    inputs: { image: '', manifest: MANIFEST_FILE },
  });
};

/** Mistakes that only a real API server detects. The sandbox accepts any pod spec. */
const MANIFEST_MISTAKES: readonly (readonly [name: string, what: string, shape: DeploymentOverrides, text: string])[] =
  [
    [
      'unit',
      '`memory: 128MiB`',
      { container: { resources: { limits: { memory: '128MiB' } } } },
      'quantities must match',
    ],
    [
      'requests',
      'requests above limits',
      { container: { resources: { requests: { cpu: '2' }, limits: { cpu: '1' } } } },
      'resources.requests',
    ],
    ['mount', 'a volumeMount without a volume', { podSpec: { volumes: [] } }, 'volumeMounts[0].name'],
    [
      'field',
      '`mountPath` in a volume',
      { podSpec: { volumes: [{ name: 'cache', emptyDir: {}, mountPath: '/' }] } },
      'mountPath',
    ],
  ];

const manifestMistakeCases: readonly ClusterCase[] = MANIFEST_MISTAKES.map(([name, mistake, shape, text]) => ({
  check: 'manifest',
  name: `manifest-slip-${name}`,
  description: `a manifest with ${mistake}`,
  run: (context) =>
    runRejectionCase(context, {
      reasonCode: 'refused-by-cluster',
      text: [text, MANIFEST_FILE],
      // The output must not mention the pods' environment variable.
      absentText: 'REGION',
      files: {
        [MANIFEST_FILE]: toYamlDocuments(buildCheckoutWithOverrides(context.namespace, { ...shape, version: '2.0' })),
      },
      inputs: { image: '', manifest: MANIFEST_FILE },
    }),
}));

/** Creates the runner for a first deployment, where the Deployment does not exist yet. */
const createFirstDeployRunner =
  (version: string, status: 'promoted' | 'rolled-back') =>
  async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
    const { claims, kube, namespace, github, stack } = context;
    const objects = [
      buildLevelConfigMap(namespace),
      buildHttpService(namespace, 'checkout'),
      buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
    ];
    const shop = await deployShop(context, namespace, objects);
    const inputs = {
      ...buildShortReleaseInputs(shop, '', 'checkout'),
      manifest: MANIFEST_FILE,
      'ready-timeout': '20s',
    };
    const actionRun = await startAction(inputs, github.url, null, {}, buildManifestFiles(namespace, version)).done;
    const isGood = status === 'promoted';
    expectRunStatus(context, actionRun, status, isGood ? 'completed' : 'canary-not-ready', isGood ? 0 : 1);
    const reason = actionRun.outputs['reason'] ?? '';
    const expectedText = isGood ? 'there was no canary analysis' : 'was deleted';
    claims.claim(`the reason output contains ${JSON.stringify(expectedText)}`, reason.includes(expectedText), reason);
    const deployments = await kube.list(getCollectionPath('Deployment', namespace));
    const names = deployments.map(({ metadata }) => metadata.name);
    claims.claim(
      'the Deployment remains only if its pods became ready',
      names.join() === (isGood ? 'checkout' : ''),
      names,
    );
    const metadataKeys = deployments.flatMap(({ metadata }) =>
      Object.keys({ ...metadata.labels, ...metadata.annotations }),
    );
    claims.claim(
      'the Deployment has no canary-rollout label or annotation',
      !metadataKeys.some((key) => key.includes('canary-rollout')),
      metadataKeys,
    );
    if (isGood) {
      const image = getStringAtPath(deployments[0], 'spec', 'template', 'spec', 'containers', 0, 'image');
      claims.claim(
        'the Deployment runs the image from the manifest',
        image === buildImageRef('checkout', version),
        image,
      );
    }
    const writes = selectWriteEvents(readAuditEvents(stack.auditLog, shop.user)).map(
      ({ verb, uri }) => `${verb} ${uri}`,
    );
    claims.note('API writes', writes);
    const outcome = isGood ? 'promoted without canary analysis' : 'rolled back, Deployment deleted';
    return { behaviour: 'creates the Deployment from the manifest', outcome, override: '' };
  };

export const manifestClusterCases: readonly ClusterCase[] = [
  ...manifestMistakeCases,
  {
    check: 'manifest',
    name: 'manifest-good',
    description: 'a manifest with a Service, a ConfigMap, and a Deployment that reads env from the ConfigMap',
    run: runManifestPromotion,
  },
  {
    check: 'manifest',
    name: 'manifest-bad',
    description: 'a manifest with a Service, a ConfigMap, and a version that fails half of its requests',
    run: runManifestRollback,
  },
  {
    check: 'manifest',
    name: 'manifest-no-config',
    description: 'a manifest that references a missing ConfigMap',
    run: runMissingConfigMapCase,
  },
  {
    check: 'manifest',
    name: 'manifest-selector',
    description: "a manifest whose selector differs from stable's",
    run: runChangedSelectorCase,
  },
  {
    check: 'manifest',
    name: 'manifest-first',
    description: 'a manifest for a Deployment that does not exist yet',
    run: createFirstDeployRunner('2.0', 'promoted'),
  },
  {
    check: 'manifest',
    name: 'manifest-first-crash',
    description: 'a manifest for a Deployment that does not exist yet, whose pods never become ready',
    run: createFirstDeployRunner('2.0-crash', 'rolled-back'),
  },
];
