"""Renders a JSON list of templates as Ansible's template module does. Arguments: an inventory, and a host."""

import json
import sys

from ansible import template
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.plugins import loader as plugins
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

# Only newer versions have these two functions.
getattr(plugins, "init_plugin_loader", lambda: None)()
trust = getattr(template, "trust_as_template", None)

loader = DataLoader()
inventory = InventoryManager(loader, [sys.argv[1]])
manager = VariableManager(loader, inventory)
hostvars = HostVars(inventory, manager, loader)
variables = manager.get_vars(host=inventory.get_host(sys.argv[2]))
variables.update(hostvars=hostvars, ansible_managed="Ansible managed")
templar = template.Templar(loader, variables=variables)


def render(text):
    try:
        if trust is None:
            return str(templar.do_template(text, escape_backslashes=False))
        result = templar.template(trust(text), escape_backslashes=False)
        return "" if result is None else str(result)
    except Exception:
        return None


json.dump([render(text) for text in json.load(sys.stdin)], sys.stdout)
