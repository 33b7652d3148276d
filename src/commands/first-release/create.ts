export { type FirstReady, firstRelease } from '../../rollout/reconciler/first-release.ts';
