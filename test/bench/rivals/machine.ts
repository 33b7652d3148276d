import fs from 'node:fs';
import { availableParallelism } from 'node:os';

/** Reads the CPU ticks of all cores since boot: https://man7.org/linux/man-pages/man5/proc_stat.5.html */
const readCpuTicks = (): { readonly busy: number; readonly all: number } => {
  const [line = ''] = fs.readFileSync('/proc/stat', 'utf8').split('\n');
  const [user = 0, nice = 0, system = 0, idle = 0, wait = 0, irq = 0, soft = 0, steal = 0] = line
    .split(/\s+/)
    .slice(1)
    .map(Number);
  const busy = user + nice + system + irq + soft + steal;
  return { busy, all: busy + idle + wait };
};

/** Starts measuring the whole machine's CPU load. The returned function describes the load since then. */
export const startCpuLoadMeasurement = (): (() => string) => {
  const from = readCpuTicks();
  return () => {
    const to = readCpuTicks();
    const busyPercent = (100 * (to.busy - from.busy)) / (to.all - from.all);
    return `${busyPercent.toFixed(0)} % of ${availableParallelism()} cores busy`;
  };
};
