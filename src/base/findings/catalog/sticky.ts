import { defineErrorRule, defineWarningRule, type FindingDefinition } from './rule.ts';

export const STICKY_CATALOG = {
  'sticky-unsupported': defineErrorRule(
    'route-unsupported',
    'The router cannot keep clients on one version and release them on a rollback. Remove `sticky`, or use one of the routers in the message.',
  ),
  'sticky-route-unsupported': defineErrorRule(
    'route-unsupported',
    'The router supports `sticky`, but not with this route. The message names the field and the fix.',
  ),
  'sticky-untested-controller': defineErrorRule(
    'route-unsupported',
    'On Gateway API, `sticky` needs header filters on `backendRefs` and regular expression header matches. Both are optional. Allow this if your controller has them.',
  ),
  'sticky-named-rule': defineErrorRule(
    'route-unsupported',
    'Clients with a cookie are routed by unnamed copies of a rule, so a policy that targets its `sectionName` misses them. Target the whole route, and allow this.',
  ),
  'sticky-replaces-clusters': defineWarningRule(
    'route-unsupported',
    'Envoy Gateway can fail requests for a moment when `sticky` starts and ends. Without `mergeBackends`, `sessionPersistence` on the rule avoids that.',
  ),
  'route-outranks-other-route': defineErrorRule(
    'route-unsupported',
    '`sticky`, `match` and `preview` add a header match, which would take requests from another route with the same host and path. Give that route its own path. With `preview`, this is a warning.',
  ),
  'sticky-update-in-place': defineWarningRule(
    'route-unsupported',
    'With `promote-at: last-step`, clients on stable reach both versions during its rolling update. Remove `promote-at`.',
  ),
} satisfies Record<string, FindingDefinition>;
