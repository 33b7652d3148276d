import { getValueAtPath, type Json, type KubeObject } from '../../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService } from '../../harness/objects.ts';

export type SpecFields = Readonly<Record<string, unknown>>;

export interface DeploymentOverrides {
  readonly replicas?: number;
  readonly version?: string;
  /** Fields of the Deployment's spec other than `replicas`, `selector` and `template`. */
  readonly spec?: SpecFields;
  readonly podSpec?: SpecFields;
  readonly container?: SpecFields;
}

/** Builds the suite's `checkout` Deployment, with the overrides that a case needs. */
export const buildCheckoutWithOverrides = (
  namespace: string,
  { replicas = 3, version = '1.0', ...overrides }: DeploymentOverrides,
): KubeObject => {
  const { spec, ...rest } = buildAppDeployment({ namespace, name: 'checkout', version, replicas });
  const podSpec = getValueAtPath(spec, 'template', 'spec') as SpecFields;
  const [container] = podSpec['containers'] as readonly SpecFields[];
  const containers = [{ ...container, ...overrides.container }];
  const template = {
    ...(getValueAtPath(spec, 'template') as SpecFields),
    spec: { ...podSpec, ...overrides.podSpec, containers },
  };
  return { ...rest, spec: { ...(spec as SpecFields), ...overrides.spec, template } as unknown as Json };
};

/** Builds the Service and the HTTPRoute of `checkout`. */
export const buildCheckoutServiceAndRoute = (namespace: string): readonly KubeObject[] => [
  buildHttpService(namespace, 'checkout'),
  buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
];

/** Builds the Deployment, the Service and the HTTPRoute of `checkout`. */
export const buildShopWithOverrides = (namespace: string, overrides: DeploymentOverrides): readonly KubeObject[] => [
  buildCheckoutWithOverrides(namespace, overrides),
  ...buildCheckoutServiceAndRoute(namespace),
];
