import type { ExternalController } from '../../ports/external-controller.ts';
import { argoRolloutsController } from './argo/argo.ts';
import { devtronController } from './argo/devtron.ts';
import { flaggerController } from './flagger/flagger.ts';

/** The first controller that matches an object owns it, so a fork is listed before its upstream. */
export const EXTERNAL_CONTROLLERS: readonly ExternalController[] = [
  flaggerController,
  devtronController,
  argoRolloutsController,
];
