//go:build linux

package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"unsafe"
)

// A site is a network namespace whose only way out is a TUN device.
type site struct {
	namespace string // A path for `nsenter --net=`.
	device    *os.File
}

// openSite creates the site that owns 10.77.(index+1).0/24. Its namespace has no name, so the
// kernel removes it when this process and the programs in it have ended, even after SIGKILL.
func openSite(index int) site {
	opened := make(chan site)
	go func() {
		// A namespace belongs to a thread. This one stays locked, so no other goroutine runs in it.
		runtime.LockOSThread()
		must("create a namespace", syscall.Unshare(syscall.CLONE_NEWNET))
		fd, err := syscall.Open("/proc/thread-self/ns/net", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
		must("open the namespace", err)
		device := openDevice("wan")
		address := fmt.Sprintf("10.77.%d.1", index+1)
		ip("link set lo up")
		ip("address add " + address + "/24 dev lo")
		ip("link set wan txqueuelen 20000 up")
		ip("route add 10.77.0.0/16 dev wan src " + address)
		opened <- site{fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), fd), device}
	}()
	return <-opened
}

// route hands each IPv4 packet that leaves the site to the link towards its destination.
func (s site) route(links []*link) {
	const headerBytes, destinationAt = 20, 16
	buffer := make([]byte, 1<<16)
	for {
		size, err := s.device.Read(buffer)
		must("read a packet", err)
		if size < headerBytes || buffer[0]>>4 != 4 {
			continue
		}
		if to := int(buffer[destinationAt+2]) - 1; to >= 0 && to < len(links) {
			links[to].send(slices.Clone(buffer[:size]))
		}
	}
}

func openDevice(name string) *os.File {
	fd, err := syscall.Open("/dev/net/tun", syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	must("open /dev/net/tun", err)
	// This is struct ifreq of netdevice(7).
	request := struct {
		name  [syscall.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}{flags: syscall.IFF_TUN | syscall.IFF_NO_PI}
	copy(request.name[:], name)
	_, _, errno := syscall.Syscall(
		syscall.SYS_IOCTL, uintptr(fd), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request)))
	if errno != 0 {
		log.Fatalf("cannot create a TUN device: %v", errno)
	}
	return os.NewFile(uintptr(fd), name)
}

// ip runs ip(8) in the namespace of the calling thread.
func ip(words string) {
	if output, err := exec.Command("ip", strings.Fields(words)...).CombinedOutput(); err != nil {
		log.Fatalf("ip %s: %v: %s", words, err, output)
	}
}
