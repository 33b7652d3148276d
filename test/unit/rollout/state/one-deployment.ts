import { createObjectRef, DEPLOYMENT } from '../../../../src/kube/objects/objects.ts';
import { startServer, type TestServer } from '../../system/http/server.ts';

export const REF = createObjectRef(DEPLOYMENT, 'shop', 'checkout');
export const OBJECT = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'checkout' } };

/** Starts a mock API server that returns one Deployment to requests whose bearer token `isValid` accepts. */
export const serveDeployment = (isValid: (token: string) => boolean = () => true): Promise<TestServer> =>
  startServer((request, response) => {
    const isAllowed = isValid((request.headers.authorization ?? '').replace('Bearer ', ''));
    response.writeHead(isAllowed ? 200 : 401).end(JSON.stringify(isAllowed ? OBJECT : { kind: 'Status' }));
  });
