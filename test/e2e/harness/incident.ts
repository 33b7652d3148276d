import { setTimeout as sleep } from 'node:timers/promises';
import { PORT } from '../stack/settings.ts';

const setErrorFactor = async (namespace: string, factor: number): Promise<void> => {
  const url = `http://127.0.0.1:${PORT.farmMetrics}/incident?namespace=${namespace}&factor=${factor}`;
  const { status } = await fetch(url, { method: 'POST' });
  if (status !== 204) throw new Error(`${url}: ${status}`);
};

/** Multiplies the error rate of every pod in the namespace by `factor` for `ms`, whatever the pod's version. */
export const simulateIncident = async (namespace: string, factor: number, ms: number): Promise<void> => {
  await setErrorFactor(namespace, factor);
  await sleep(ms);
  await setErrorFactor(namespace, 1);
};
