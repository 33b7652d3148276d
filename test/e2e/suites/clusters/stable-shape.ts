import { at, type Json, type KubeObject } from '../../harness/json.ts';
import { deployment, httpRoute, service } from '../../harness/objects.ts';

export type Fields = Readonly<Record<string, unknown>>;

export interface Shape {
  readonly replicas?: number;
  readonly version?: string;
  /** Fields of the Deployment's spec other than `replicas`, `selector` and `template`. */
  readonly spec?: Fields;
  readonly podSpec?: Fields;
  readonly container?: Fields;
}

/** Builds the suite's `checkout` Deployment, with the overrides that a case needs. */
export const checkout = (namespace: string, { replicas = 3, version = '1.0', ...overrides }: Shape): KubeObject => {
  const { spec, ...rest } = deployment({ namespace, name: 'checkout', version, replicas });
  const podSpec = at(spec, 'template', 'spec') as Fields;
  const [container] = podSpec['containers'] as readonly Fields[];
  const containers = [{ ...container, ...overrides.container }];
  const template = { ...(at(spec, 'template') as Fields), spec: { ...podSpec, ...overrides.podSpec, containers } };
  return { ...rest, spec: { ...(spec as Fields), ...overrides.spec, template } as unknown as Json };
};

/** Builds the Service and the HTTPRoute of `checkout`. */
export const behind = (namespace: string): readonly KubeObject[] => [
  service(namespace, 'checkout'),
  httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
];

/** Builds the Deployment, the Service and the HTTPRoute of `checkout`. */
export const shop = (namespace: string, overrides: Shape): readonly KubeObject[] => [
  checkout(namespace, overrides),
  ...behind(namespace),
];
