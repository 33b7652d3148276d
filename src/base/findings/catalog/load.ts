import { defineErrorRule, defineNoteRule, defineWarningRule, type FindingDefinition } from './rule.ts';

export const LOAD_CATALOG = {
  'invalid-load': defineErrorRule(
    'invalid-config',
    'An entry of `load`, `load-headers` or `load-url` is invalid, or the total rate is above the cap. Fix it at the reported position.',
  ),
  'load-no-port': defineErrorRule(
    'invalid-config',
    'A request in `load` has no port, because there is no Service and no container port. Set `port`.',
  ),
  'load-fails-on-stable': defineWarningRule(
    'metric-no-data',
    'Stable fails a request in `load`. Unless the canary answers it, the release is rolled back. Fix the request.',
  ),
  'load-redirected': defineWarningRule(
    'metric-no-data',
    'Stable redirects a request in `load`, for example to a login page, so its handler is not tested. Request the target, or pass credentials.',
  ),
  'load-after-first-user': defineNoteRule(
    'route-unsupported',
    'Traffic is split by pod count, so users reach the canary before `load` has analysed it. Use a route that splits requests.',
  ),
} satisfies Record<string, FindingDefinition>;
