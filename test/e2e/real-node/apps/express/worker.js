// A queue worker that does 20 jobs a second. Every version fails 0.2% of them, and the fault `job-errors` 5%.
const failureRatio = process.env.FAULT === 'job-errors' ? 0.05 : 0.002;

console.error(new Error('connect ECONNREFUSED 10.0.0.7:5672'));
let job = 0;
setInterval(() => {
  job += 1;
  if (Math.random() >= failureRatio) return console.log(`job ${job} done`);
  const cause = new TypeError('total is undefined');
  console.error(new Error(`job ${job} failed on postgres://shop:hunter2-secret@db/orders`, { cause }));
}, 50);
process.on('SIGTERM', () => process.exit(0));
