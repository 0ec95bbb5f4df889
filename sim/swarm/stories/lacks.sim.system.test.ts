// Both sides know what a copy lacks, until it has it.

import assert from 'node:assert/strict';
import { Exam, NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

const SOURCE = '/home/tool';

const named = ({ lacks = [] }) => lacks.map(({ what, paths }) => `${what} ${paths}`);

function assertLacksLink({ code, missing }): void {
  assert.deepEqual([code, missing[0].state, missing.map(named)], ['NOT_EVERYWHERE', 'incomplete', [['link lib']]]);
}

/** Anna's disk refuses links until `allowLinks`. */
async function withoutLinks(lab, verb: string, code = 'EPERM') {
  const exam = await Exam.open(lab);
  const { teacher } = exam;
  const anna = await exam.pupil('anna');
  const { disk } = anna.machine;
  const create = disk.create.bind(disk);
  disk.create = (path, call, ...rest) => {
    if (call === 'symlink') throw Object.assign(new Error('refused'), { code, syscall: call });
    return create(path, call, ...rest);
  };
  lab.write(teacher, `${SOURCE}/lib.1`, 'code');
  teacher.machine.disk.create(`${SOURCE}/lib`, 'symlink', 'link', 0o777).bytes = Buffer.from('lib.1');
  const offer = async (peer, options) => peer.offer((await peer.share(SOURCE)).sha1, ['anna'], options);
  const start = (peer, options) => (verb === 'send' ? peer.send(SOURCE, ['anna'], options) : offer(peer, options));
  return {
    exam,
    anna,
    deliver: (options) =>
      teacher.call(async (peer) => (await start(peer, options)).completed().catch((error) => error)),
    allowLinks() {
      disk.create = create;
    },
    async restart() {
      await lab.stop(teacher, anna);
      await lab.start(teacher, anna);
      await lab.sleep(NOTICED_MS);
    },
  };
}

for (const verb of ['send', 'share']) {
  for (const options of [{}, { keepEdits: true }]) {
    simulate(`${verb} with ${JSON.stringify(options)} fails without a link, and names it`, async (lab) => {
      const { exam, anna, deliver, restart } = await withoutLinks(lab, verb);
      assertLacksLink(await deliver(options));
      await restart();
      assert.equal(exam.summary.state, 'incomplete');
      assert.equal(exam.summary.missing[0].reason, 'its copy lacks the link lib (this disk cannot store links)');
      assert.deepEqual(anna.contents.map(named), [['link lib']]);
      assertLacksLink(await deliver(options));
    });
  }

  simulate(`${verb} with update fails until the link is there`, async (lab) => {
    const { exam, anna, deliver, allowLinks, restart } = await withoutLinks(lab, verb);
    const assertLacking = () => {
      assert.match(exam.summary.missing[0].reason, /lacks the link lib /);
      assert.deepEqual(anna.contents.map(named), [['link lib']]);
    };
    for (const code of ['first', undefined, 'second']) {
      if (code) lab.write(exam.teacher, `${SOURCE}/lib.1`, code);
      assert.equal((await deliver({ update: true })).code, 'NOT_EVERYWHERE');
      assertLacking();
    }
    await restart();
    assertLacking();
    allowLinks();
    assert.deepEqual((await deliver({ update: true })).map(named), [[]]);
    const [{ folder }] = anna.contents;
    assert.equal(lab.read(anna, `${folder}/tool/lib`)?.toString(), 'second');
    await restart();
    assert.deepEqual(anna.contents.map(named), [[]]);
  });
}

simulate('a machine that was asked to follow names the link that it lacks', async (lab) => {
  const { exam } = await withoutLinks(lab, 'share');
  await exam.teacher.call(async (peer) => {
    const { sha1 } = await peer.share(SOURCE, { watch: true });
    await peer.offer(sha1, ['anna'], { follow: true });
  });
  await lab.until('the link to be named', () => /lacks the link lib /.test(exam.summary.missing[0]?.reason ?? ''));
});

simulate('a correction arrives on a file server that denies links', async (lab) => {
  const { exam, anna, deliver } = await withoutLinks(lab, 'send', 'EACCES');
  for (const text of ['first', 'second']) {
    lab.write(exam.teacher, `${SOURCE}/lib.1`, text);
    assertLacksLink(await deliver({ keepEdits: true }));
    assert.equal(lab.read(anna, '/downloads/from-teacher/tool/lib.1')?.toString(), text);
  }
});

simulate('an update and its repetition fail if the disk refuses the name of an empty folder', async (lab) => {
  const { exam, anna, deliver, allowLinks } = await withoutLinks(lab, 'send');
  allowLinks();
  const { disk } = anna.machine;
  const { beforeAccess } = disk;
  disk.beforeAccess = (access, path) =>
    access === 'write' && path.endsWith('?') ? 'EINVAL' : beforeAccess(access, path);
  exam.teacher.machine.disk.create(`${SOURCE}/why?`, 'mkdir', 'folder', 0o755);
  for (let run = 0; run < 2; run++) {
    assert.equal((await deliver({ update: true })).code, 'NOT_EVERYWHERE');
    assert.match(exam.summary.missing[0].reason, /lacks the folder why\? /);
  }
});
