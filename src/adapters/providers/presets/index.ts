import type { Preset } from '../../../base/ports/preset.ts';
import { consulPreset } from './consul.ts';
import { contourPreset } from './contour.ts';
import { envoyGatewayPreset } from './envoy-gateway.ts';
import { frameworksPreset, httpPreset } from './http.ts';
import { istioPreset } from './istio.ts';
import { linkerdPreset } from './linkerd.ts';
import { nginxPreset } from './nginx.ts';
import { otelPreset } from './otel.ts';
import { skipperPreset } from './skipper.ts';
import { traefikPreset } from './traefik.ts';

/**
 * All metrics presets, in the order that `preset: auto` tries them. Routers generally come first, because they see
 * failures that never reach a pod. New presets go last, so that existing workflows keep the one they detected.
 */
export const PRESETS: readonly Preset[] = [
  traefikPreset,
  istioPreset,
  linkerdPreset,
  envoyGatewayPreset,
  contourPreset,
  otelPreset,
  httpPreset,
  nginxPreset,
  consulPreset,
  frameworksPreset,
  skipperPreset,
];

/** The valid values of the `preset` setting, other than `auto`. */
export const PRESET_NAMES: readonly string[] = PRESETS.map(({ name }) => name);
