import type { Finding } from '../base/findings/finding.ts';
import type { ConfigFinding } from '../base/findings/position.ts';
import type { ControlSpec, Spec } from '../base/model/spec.ts';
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
