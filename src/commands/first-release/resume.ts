export { settleFirst } from '../../rollout/reconciler/first-release.ts';
