// Starts a stack with Istio and Contour in addition to Traefik, for manual use. It runs COMMAND, or a shell, and then
// stops.
//
//    node test/e2e/stack/meshes.ts [--seed WORD] [COMMAND...]

import { startContour } from './meshes/contour.ts';
import { startIstio } from './meshes/istio.ts';
import { enterLinuxNamespace } from './namespace.ts';
import { runCommandInStack, type Stack } from './stack.ts';

const startMeshes = async (stack: Stack): Promise<Readonly<Record<string, string>>> => {
  const [istio, contour] = await Promise.all([startIstio(stack), startContour(stack)]);
  return {
    ISTIO_GATEWAY_URL: istio.gatewayUrl,
    ISTIO_ROUTES_URL: istio.routesUrl,
    ISTIO_METRICS_URL: istio.metricsUrl,
    CONTOUR_GATEWAY_URL: contour.gatewayUrl,
    CONTOUR_METRICS_URL: contour.metricsUrl,
  };
};

if (enterLinuxNamespace(import.meta.filename)) await runCommandInStack(startMeshes);
