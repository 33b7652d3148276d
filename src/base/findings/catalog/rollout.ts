import { defineErrorRule, defineWarningRule, type FindingDefinition } from './rule.ts';

export const ROLLOUT_CATALOG = {
  'timeout-too-short-for-provider': defineErrorRule(
    'invalid-config',
    'Each step waits for the delayed data of the metrics provider, so the steps can take longer than `timeout`. Raise `timeout`, or use fewer weights.',
  ),
  'weights-without-baseline': defineErrorRule(
    'invalid-config',
    'At 100% stable gets no traffic, so a metric that compares the canary with stable cannot be analysed. Start with a small weight. With `max-increase` or `max-decrease`, end below 100, or use `max` or `min`.',
  ),
  'weights-need-more-replicas': defineErrorRule(
    'route-unsupported',
    'Traffic is split by pod count, and stable has too few for a weight. Choose other weights, run more stable pods, or use a route that splits requests.',
  ),
  'canary-undersized': defineWarningRule(
    'invalid-config',
    'With `canary-replicas`, canary pods get more load than stable pods, which can cause a false rollback. Raise it, or use `min-canary-replicas`.',
  ),
  'analysis-skipped': defineWarningRule(
    'invalid-config',
    '`skip-analysis` releases a new version without canary analysis.',
  ),
  'weights-merged': defineWarningRule(
    'route-unsupported',
    'Traffic is split by pod count, and several weights need the same number. They run as one step.',
  ),
  'scrape-interval-slow': defineWarningRule(
    'metric-no-data',
    'A long scrape interval delays the rollback of a bad release. Scrape at least every 15s.',
  ),
  'route-object-exists': defineErrorRule(
    'object-exists',
    'The router creates an object for the canary, and its name is taken. Rename or delete the existing object, or wait until its deletion has finished.',
  ),
} satisfies Record<string, FindingDefinition>;
