import type { Context } from '../../harness/shop.ts';
import { OWN_DEFINITIONS } from '../../schemas/index.ts';
import { startContour } from '../../stack/meshes/contour.ts';
import { startIstio } from '../../stack/meshes/istio.ts';
import { manifests } from '../../stack/settings.ts';
import type { Plane } from './case.ts';

/** Official ones, by the folders of build.sh. */
const FOLDERS = ['istio', 'contour', 'knative', 'smi', 'apisix', 'openshift', 'emissary', 'f5', 'skipper'];

/** Defines every kind of the suite, strictly. Resolves when all of them are served. */
export const defineRoutes = async (context: Context): Promise<void> => {
  const { kubectl } = context.stack;
  const files = FOLDERS.flatMap((name) => ['-f', manifests(name)]);
  await kubectl(['apply', '--server-side', ...files]);
  const own = { apiVersion: 'v1', kind: 'List', items: OWN_DEFINITIONS };
  await kubectl(['apply', '--server-side', '-f', '-'], JSON.stringify(own));
  await kubectl(['wait', '--for=condition=Established', 'crd', '--all', '--timeout=60s']);
};

/** Starts what the planes need beside Traefik, which is there. */
export const startPlanes = async ({ stack }: Context, planes: readonly Plane[]): Promise<void> => {
  const needs = new Set(planes.map((plane) => plane.needs));
  await Promise.all([
    needs.has('istio') ? startIstio(stack) : undefined,
    needs.has('contour') ? startContour(stack) : undefined,
  ]);
};
