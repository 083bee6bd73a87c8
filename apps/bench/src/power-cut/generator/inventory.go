package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
)

const installedPackages, pendingUpdates, variants = 1500, 100, 10

var inventories sync.Map

// inventoryOf returns a report. No two variants have a version in common.
func inventoryOf(variant int, isPatched bool) []byte {
	key := fmt.Sprint(variant, isPatched)
	if known, isKnown := inventories.Load(key); isKnown {
		return known.([]byte)
	}
	var installed, pending []string
	for at := 0; at < installedPackages; at++ {
		name, version := fmt.Sprintf("libpackage-%04d", at), fmt.Sprintf("%d.%d.3-1", variant, at)
		if at < pendingUpdates && isPatched {
			version += "+deb12u1"
		} else if at < pendingUpdates {
			pending = append(pending, fmt.Sprintf(`{"name":%q,"from":%q,"version":"%[2]s+deb12u1","security":"fix"}`, name, version))
		}
		installed = append(installed, name+" "+version)
	}
	body := []byte(fmt.Sprintf(
		`{"system":"debian-12-x64","installed":%q,"pending":[%s],"marksSecurity":true,"awaitsRestart":[],"awaitsReboot":[],"broken":[]}`,
		strings.Join(installed, "\n"), strings.Join(pending, ",")))
	inventories.Store(key, body)
	return body
}

// sendInventory reports the node's packages, on the connection of an earlier wait.
func sendInventory(isPatched bool) func(*boot) error {
	return func(b *boot) error {
		body := inventoryOf(b.number%variants, isPatched)
		digest := []byte(fmt.Sprintf("sha256:%x", sha256.Sum256(body)))
		received, err := b.watch.send(context.Background(), request{path: "/boot/self/updates", body: digest})
		if err == nil && received.StatusCode == 200 {
			received, err = b.watch.send(context.Background(), request{path: "/boot/self/updates", body: body})
		}
		if err != nil {
			return err
		}
		return received.expect(204)
	}
}
