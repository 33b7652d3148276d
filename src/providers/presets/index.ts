import type { Preset } from '../../ports/preset.ts';
import { consul } from './consul.ts';
import { contour } from './contour.ts';
import { envoyGateway } from './envoy-gateway.ts';
import { frameworks, http } from './http.ts';
import { istio } from './istio.ts';
import { linkerd } from './linkerd.ts';
import { nginx } from './nginx.ts';
import { otel } from './otel.ts';
import { traefik } from './traefik.ts';

/**
 * All presets, in the order that `auto` tries them. Routers come first because they see failures that never reach a
 * pod. New presets go last, so that existing workflows keep the one they detected.
 */
export const PRESETS: readonly Preset[] = [
  traefik,
  istio,
  linkerd,
  envoyGateway,
  contour,
  otel,
  http,
  nginx,
  consul,
  frameworks,
];

/** The valid values of the `preset` setting, other than `auto`. */
export const PRESET_NAMES: readonly string[] = PRESETS.map(({ name }) => name);
