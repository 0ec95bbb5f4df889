// The fields of the page of settings, card by card.

import type { PeerStatus } from '../../../../src/api/peer/peer-schemas.ts';
import { HOUR_SECONDS, limitText, MIB, readHours, readNumber, readPort, readRate } from './limits.ts';
import type { SettingField } from './settings-form.tsx';

/** The status of a peer that has settings. */
export type StatusWithSettings = PeerStatus & { [Part in 'machine' | 'settings']: NonNullable<PeerStatus[Part]> };

const NO_LIMIT = 'no limit';

export function nameFields({ machine, settings }: StatusWithSettings): SettingField[] {
  return [
    {
      name: 'name',
      label: 'Name',
      text: machine.name,
      read: (typed) => typed.trim() || null,
      refusal: 'BAD_NAME',
      placeholder: settings.hostName,
      hint: 'Other machines see this name. Leave it empty to use the host name.',
    },
    {
      name: 'labels',
      label: 'Labels',
      text: machine.labels.join(', '),
      read: (typed) => typed.split(/[,;]/).flatMap((label) => label.trim() || []),
      refusal: 'BAD_LABEL',
      placeholder: '',
      hint: 'Give all machines of a room the same label, such as room-7, to send to them together. Separate several with commas.',
    },
  ];
}

export function limitFields({ rates, settings }: StatusWithSettings): SettingField[] {
  const rate = {
    read: readRate,
    advice: 'Enter a number of MiB per second, or 0 for no limit.',
    placeholder: NO_LIMIT,
  };
  return [
    { ...rate, name: 'downloadRate', label: 'Download limit (MiB/s)', text: limitText(rates.download, MIB) },
    { ...rate, name: 'uploadRate', label: 'Upload limit (MiB/s)', text: limitText(rates.upload, MIB) },
    {
      name: 'seedRatio',
      label: 'Stop seeding at ratio',
      text: limitText(settings.seedRatio),
      read: readNumber,
      advice: 'Enter a number such as 1.5, or 0 for no limit.',
      placeholder: NO_LIMIT,
      hint: 'At 2, an item stops when it has uploaded twice its size.',
    },
    {
      name: 'seedSeconds',
      label: 'Stop seeding after (hours)',
      text: limitText(settings.seedSeconds, HOUR_SECONDS),
      read: readHours,
      advice: 'Enter a number of hours, or 0 for no limit.',
      placeholder: NO_LIMIT,
      hint: 'Both seeding limits apply to downloads without limits of their own. The files stay.',
    },
  ];
}

/** A running peer keeps these, so each hint says what is in force. */
export function startFields({ port, downloads, shareFolder, settings }: StatusWithSettings): SettingField[] {
  const isConfined = shareFolder !== null;
  return [
    {
      name: 'port',
      label: 'Port for other peers',
      text: limitText(settings.port),
      read: readPort,
      advice: 'Enter a whole number up to 65535, or 0 for any free port.',
      refusal: 'BAD_PORT',
      placeholder: 'any free port',
      disabled: settings.configured.includes('port'),
      hint: (
        <>
          The peer listens on port {port} now.{' '}
          {settings.port !== 0 && settings.port !== port && (
            <strong>It moves to port {settings.port} at its next start.</strong>
          )}
        </>
      ),
    },
    {
      name: 'downloads',
      label: 'Download folder',
      text: settings.downloads ?? '',
      read: (typed) => typed.trim() || null,
      refusal: 'BAD_FOLDER',
      placeholder: 'the default folder',
      disabled: isConfined || settings.configured.includes('downloads'),
      hint: (
        <>
          New downloads go to <bdi>{downloads}</bdi> now.{' '}
          {settings.downloads !== null && settings.downloads !== downloads && (
            <strong>They go to the new folder from the next start on. Existing files stay where they are.</strong>
          )}
          {isConfined && 'This peer is confined to its folders, so only whoever starts it can change them.'}
        </>
      ),
    },
  ];
}
