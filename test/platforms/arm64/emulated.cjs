// Every emulated Node loads this first. It hides two gaps of QEMU's user mode.

const { Socket } = require('node:dgram');

// The kernel cannot start a program for arm64, so child processes need the emulator too.
process.execPath = process.env.EMULATED_NODE;

// QEMU 7 lacks IP_MULTICAST_IF. A route in the test's network has the same effect.
const { setMulticastInterface } = Socket.prototype;
/** @param {string} address */
Socket.prototype.setMulticastInterface = function (address) {
  try {
    setMulticastInterface.call(this, address);
  } catch (error) {
    if (error.code !== 'ENOPROTOOPT') throw error;
  }
};
