import type { ExternalController } from '../../ports/external-controller.ts';
import { argo } from './argo/argo.ts';
import { devtron } from './argo/devtron.ts';
import { flagger } from './flagger/flagger.ts';

/** The first controller that matches an object owns it, so a fork is listed before its upstream. */
export const CONTROLLERS: readonly ExternalController[] = [flagger, devtron, argo];
