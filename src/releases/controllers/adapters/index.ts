import type { ExternalController } from '../../../base/ports/external-controller.ts';
import { argoRolloutsController } from './argo/argo.ts';
import { devtronController } from './argo/devtron.ts';
import { flaggerController } from './flagger/flagger.ts';

/**
 * The adapters for Flagger, Devtron and Argo Rollouts. The first adapter that recognises an object handles it, so
 * Devtron's fork is listed before upstream Argo Rollouts.
 */
export const EXTERNAL_CONTROLLERS: readonly ExternalController[] = [
  flaggerController,
  devtronController,
  argoRolloutsController,
];
