# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034
# For scripts that start virtual machines: Debian 13's cloud kernel and AppArmor, fetched and unpacked below $VM, not installed. Sets `kernel`, and
# `processor`, the flags of qemu: without hardware help (KVM) it emulates the processor, which takes ten times as long.
skip() { echo "skip vm: $1"; echo "0 passed, 0 failed"; exit 0; }
command -v qemu-system-x86_64 >/dev/null || skip "qemu-system-x86_64 is not installed"

if ! ls "$VM"/kernel/usr/lib/modules/*/modules.dep >/dev/null 2>&1; then
	dist/scripts/debian-unpack "$VM/kernel" trixie linux-image-cloud-amd64 tiny-initramfs apparmor || skip "Debian 13's kernel cannot be fetched"
	for dir in lib lib64; do ln -sfn usr/$dir "$VM/kernel/$dir"; done
	find "$VM/kernel/lib/modules" -name '*.ko.xz' -exec unxz {} +
	busybox depmod -b "$VM/kernel" "$(basename "$VM"/kernel/lib/modules/*)"
fi
kernel=$(ls "$VM"/kernel/boot/vmlinuz-*)
processor=(-accel 'tcg,thread=multi' -cpu Westmere)       # newer ones copy memory by instructions that are slow to emulate
# The clock of a single processor counts instructions, so that deadlines hold however slow the emulation is.
[ "${VM_CPUS:-}" != 1 ] || processor=(-accel tcg -icount shift=0 -cpu Westmere)
if [ -w /dev/kvm ] && grep -qwE 'vmx|svm' /proc/cpuinfo; then processor=(-accel kvm -cpu host); fi
