import type { Finding } from '../findings/finding.ts';
import type { ConfigFinding } from '../findings/position.ts';
import type { ControlSpec, Spec } from '../model/spec.ts';
import type { Settings } from './settings.ts';

/**
 * The result of parsing the configuration. Settings are always included, with defaults for invalid values, because they
 * are needed to report a rejection too.
 */
export type ConfigResult = (
  | { readonly kind: 'release'; readonly spec: Spec }
  | { readonly kind: 'control'; readonly control: ControlSpec }
  | { readonly kind: 'invalid'; readonly issues: readonly ConfigFinding[] }
) & { readonly settings: Settings; readonly warnings: readonly Finding[]; readonly allow: readonly string[] };
