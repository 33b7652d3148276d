import type { Target } from '../../model/plan.ts';
import { createObjectRef, DEPLOYMENT, type ObjectRef, SERVICE } from './objects.ts';

/** Lists the preview's Service and Deployment. The list is empty if the preview has no pod of its own. */
export const listPreviewObjectRefs = ({
  namespace,
  preview,
}: Pick<Target, 'namespace' | 'preview'>): readonly ObjectRef[] => {
  if (preview?.own == null) return [];
  return [
    createObjectRef(SERVICE, namespace, preview.own.service),
    createObjectRef(DEPLOYMENT, namespace, preview.own.deployment),
  ];
};
